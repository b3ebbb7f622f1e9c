package driver

import (
	"slices"
	"sync"
	"time"

	"example.com/raftactor/internal/engine/request"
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
	outbox *outbox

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

// onSynced sends the replies that have waited for a sync, except superseded ones, and reports
// whether the sync needs a turn. It sends them under the lock, so that none follows close.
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
		s.outbox.sendTo(e.To, r.address, e)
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
func (s *syncRelay) endTurn(held *heldMessages, isQuiet bool) {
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
		address := s.outbox.addresses.addressOf(m.message.Head().To)
		s.replies = append(s.replies, relayedReply{m, address})
	}
	held.messages = slices.Delete(held.messages, 0, taken)
	s.isQuiet = isQuiet && len(held.messages) == 0
}

// close drops the replies of a member that has ended.
func (s *syncRelay) close() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.replies = nil
}

// takeQuietSync begins a turn. It comes before the ticks, which would find the disk slow.
func (r *raftActor) takeQuietSync() {
	if len(r.held.inflight) == 0 || r.IsStopped() {
		return
	}
	if seq, at := r.relay.beginTurn(); seq > r.held.completed {
		r.completeSync(seq, at)
	}
}

// leaveToRelay ends a turn. A program's own link gets no call on the goroutine of the store, where
// a panic or a wait would harm all groups.
func (r *raftActor) leaveToRelay() {
	if r.OwnLink != nil && len(r.held.inflight) > 0 {
		r.relay.endTurn(&r.held, !r.awaitsDisk())
	}
}

// awaitsDisk reports whether the end of a sync may let this member do more than send messages.
// Code that begins to wait for the member's own disk belongs in this list.
func (r *raftActor) awaitsDisk() bool {
	s, held := &r.publishedStatus.now, &r.held
	switch {
	case held.requested > held.started, !r.waiting.isEmpty(): // the next batch
		return true
	// A durable state machine waits for the disk, and the status would show a lag of this member.
	case s.Durable < s.Commit, r.feed.heldSeq > held.completed:
		return true
	case len(r.snapshots.unadopted) > 0:
		return true
	case s.UnsyncedTicks > 0, r.fitness.unfitCause() != "", r.fitness.probation.isActive():
		return true
	case s.Group == 0, s.ConfigurationIndex > s.Commit:
		return true
	case r.admitted.usage[request.Administration].Requests.Load() > 0: // such as a roll call
		return true
	case s.Role == node.Leader: // this disk may complete a majority
		isAhead := func(p node.PeerStatus) bool { return p.Match > s.Commit }
		return s.Configuration.VoterCount() < 2 ||
			slices.ContainsFunc(r.publishedStatus.peers, isAhead)
	}
	return s.Role != node.Follower || s.Leader == node.None
}
