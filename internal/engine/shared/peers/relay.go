package peers

import (
	"slices"
	"sync"
	"time"

	"example.com/raftactor/node"
)

// The end of a sync mostly needs no turn. A follower only has to send the acknowledgements that it
// has held, and a leader can commit nothing before a follower has replied. Such a turn costs more
// than its work, because the scheduler wakes a second thread for it.
//
// So the raft actor ends a turn by leaving its acknowledgements in a relay, from which the store's
// goroutine sends them after the sync. If nothing else waits for the disk, the raft actor learns of
// the sync only in its next turn. There is one at the latest when a disk would count as slow.

// relayedMax limits the replies in a relay. Further replies stay among the held messages.
const relayedMax = 64

// A syncRelay is shared by the raft actor and the goroutine that completes its syncs.
type syncRelay struct {
	outbox *Outbox

	mu sync.Mutex
	// Guarded by mu.

	// seq is the newest complete sync, and at its time of stats.Now.
	seq uint64
	at  time.Duration
	// isQuiet: the raft actor is between two turns, and needs none for the end of a sync.
	isQuiet bool
	// replies are in ascending order of their syncs, which are all after seq.
	replies []relayedReply
}

type relayedReply struct {
	heldMessage
	address string
}

// BeginTurn returns the newest sync that has ended since the last turn without waking the raft
// actor, if there is one.
func (s *Syncs) BeginTurn() (_ SyncDone, isDone bool) {
	if !s.IsWriting() || s.IsStopped() {
		return SyncDone{}, false
	}
	seq, at := s.relay.beginTurn()
	return SyncDone{Seq: seq, Time: at}, seq > s.completed
}

// EndTurn passes the held acknowledgements to the relay. awaitsDisk reports whether the raft actor
// needs a turn after the next sync anyway.
//
// Only the library's own link uses the relay. If an application's transport panicked or blocked on
// the store's goroutine, it would harm all groups of that store.
func (s *Syncs) EndTurn(awaitsDisk func() bool) {
	if s.OwnLink != nil && s.IsWriting() {
		s.relay.endTurn(s, !s.hasUnstarted() && !awaitsDisk())
	}
}

// Close drops the acknowledgements in the relay, so that a stopped member sends nothing.
func (s *Syncs) Close() {
	s.relay.mu.Lock()
	defer s.relay.mu.Unlock()
	s.relay.replies = nil
}

// onSynced sends the replies that have waited for a sync, except superseded ones, and reports
// whether the sync needs a turn. It sends them under the lock, so that none follows Close.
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

// beginTurn returns the newest sync if no message may report it, and otherwise zero.
func (s *syncRelay) beginTurn() (seq uint64, at time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.isQuiet {
		return 0, 0
	}
	s.isQuiet = false
	return s.seq, s.at
}

// endTurn takes over the first held messages, as far as they are acknowledgements. isQuiet reports
// whether only these wait for the disk.
func (s *syncRelay) endTurn(held *Syncs, isQuiet bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.seq > held.completed { // its message is on the way to the mailbox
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
