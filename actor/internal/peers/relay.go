package peers

import (
	"slices"
	"sync"
	"time"

	"example.com/raftactor/node"
)

// When a sync completes, the raft actor usually has little to do. A follower only sends the
// acknowledgements that it has held, and a leader can commit nothing until a follower has replied.
// Waking the actor costs more than this work, because the Go scheduler wakes a second thread.
//
// Before it goes idle, the raft actor therefore leaves its acknowledgements in a relay, and the
// store's goroutine sends them after the sync. If nothing else waits for the disk, the raft actor
// learns of the sync only when it next runs. A hanging sync is still noticed: the actor's timer
// fires by the time that the disk would count as slow.

// relayedMax limits the number of replies in a relay. Further replies stay in Syncs.messages.
const relayedMax = 64

// A syncRelay passes acknowledgements from the raft actor to the store's goroutine, which sends
// them when their sync is complete.
type syncRelay struct {
	outbox *Outbox

	mu sync.Mutex
	// mu guards the fields below.

	// seq is the number of the newest complete sync.
	seq uint64
	// at is the time at which that sync completed, on the clock of stats.Now.
	at time.Duration
	// isQuiet is true while the raft actor is idle, and need not be woken when a sync completes.
	isQuiet bool
	// replies lists the acknowledgements that wait for syncs after seq, ordered by sync number.
	replies []relayedReply
}

type relayedReply struct {
	heldMessage
	address string
}

// BeginTurn returns the newest sync that has completed without waking the raft actor. isDone is
// false if there is none. The raft actor calls BeginTurn before it handles a batch of messages.
func (s *Syncs) BeginTurn() (_ SyncDone, isDone bool) {
	if !s.IsWriting() || s.IsStopped() {
		return SyncDone{}, false
	}
	seq, at := s.relay.beginTurn()
	return SyncDone{Seq: seq, Time: at}, seq > s.completed
}

// EndTurn passes the held acknowledgements to the relay before the raft actor goes idle. awaitsDisk
// reports whether the raft actor must still be woken when the next sync completes.
//
// Only the library's own link uses the relay. If an application's transport panicked or blocked on
// the store's goroutine, it would harm all groups of that store.
func (s *Syncs) EndTurn(awaitsDisk func() bool) {
	if s.LinkHooks != nil && s.IsWriting() {
		s.relay.endTurn(s, !s.hasUnstarted() && !awaitsDisk())
	}
}

// Close drops the acknowledgements in the relay, so that a stopped member sends nothing.
func (s *Syncs) Close() {
	s.relay.mu.Lock()
	defer s.relay.mu.Unlock()
	s.relay.replies = nil
}

// onSynced sends the replies that waited for the syncs up to seq, except superseded replies. It
// reports whether the raft actor must be woken. It holds the lock while it sends, so that no reply
// is sent after Syncs.Close.
func (s *syncRelay) onSynced(seq uint64, at time.Duration) (needsTurn bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if seq > s.seq {
		s.seq, s.at = seq, at
	}
	durable := 0
	for durable < len(s.replies) && s.replies[durable].seq <= seq {
		durable++
	}
	for k, r := range s.replies[:durable] {
		if k+1 < durable && supersedes(s.replies[k+1].message, r.message) {
			continue
		}
		e := newEnvelope(r.message.Head().To)
		e.Messages = append(e.Messages, r.message)
		s.outbox.SendTo(e.To, r.address, e)
	}
	s.replies = slices.Delete(s.replies, 0, durable)
	return !s.isQuiet
}

// beginTurn ends the quiet period, in which syncs complete without waking the raft actor. It
// returns the newest complete sync, which the actor may have missed. If the relay was not quiet,
// the actor gets a SyncDone message for each sync, and beginTurn returns zero.
func (s *syncRelay) beginTurn() (seq uint64, at time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.isQuiet {
		return 0, 0
	}
	s.isQuiet = false
	return s.seq, s.at
}

// endTurn moves held messages into the relay, and stops at the first message that is not an
// acknowledgement. isQuiet is true if nothing except the held messages waits for the disk.
func (s *syncRelay) endTurn(held *Syncs, isQuiet bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.seq > held.completed { // a SyncDone is in flight, and will wake the raft actor
		return
	}
	taken := 0
	for ; taken < len(held.messages) && len(s.replies) < relayedMax; taken++ {
		m := held.messages[taken]
		if _, isAcknowledgement := m.message.(*node.AppendEntriesReply); !isAcknowledgement {
			break
		}
		address := s.outbox.addresses.AddressOf(m.message.Head().To)
		s.replies = append(s.replies, relayedReply{m, address})
	}
	held.messages = slices.Delete(held.messages, 0, taken)
	s.isQuiet = isQuiet && len(held.messages) == 0
}
