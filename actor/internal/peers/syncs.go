package peers

import (
	"fmt"
	"slices"
	"time"

	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/internal/observe/stats"
	"example.com/raftactor/node"
)

// Syncs starts the disk syncs that the node requests, and holds each message until the sync that it
// depends on is complete. A vote or an acknowledgement is therefore sent only when the state that
// it confirms is durable.
type Syncs struct {
	*core.Member
	outbox *Outbox
	relay  syncRelay

	// Syncs are numbered. requested is the newest sync that the node has requested, started is the
	// newest that the storage has received, and completed is the newest that is durable.
	requested, started, completed uint64
	// inflight lists the started syncs that are not complete, in ascending order. While it has
	// syncsMax elements, all further requests are merged into one sync.
	inflight []inflightSync
	// latestSyncTime is the duration of the latest complete sync.
	latestSyncTime time.Duration
	// messages lists the messages that wait for a sync, ordered by sync number.
	messages []heldMessage
	// onSynced is the storage's callback. It is stored, so that a sync allocates no closure.
	onSynced func(seq uint64, err error)
}

type inflightSync struct {
	seq   uint64
	start time.Duration // on the clock of stats.Now
}

type heldMessage struct {
	seq     uint64
	message node.Message
}

const (
	syncsMax        = 256
	heldMessagesMax = 1024
)

// SyncDone reports to the raft actor that all syncs up to Seq are durable, or have failed with Err.
type SyncDone struct {
	Seq  uint64
	Err  error
	Time time.Duration // on the clock of stats.Now; zero after an error
}

// GoString names the sync, for the trace of a test.
func (s *SyncDone) GoString() string { return fmt.Sprintf("%T%d", s, s.Seq) }

// IgnoreDeadLetterLogging keeps Proto.Actor from logging a SyncDone that arrives after the actor
// has stopped.
func (*SyncDone) IgnoreDeadLetterLogging() {}

// NewSyncs returns a Syncs that puts each message into outbox when the message's sync is complete.
func NewSyncs(m *core.Member, outbox *Outbox) *Syncs {
	s := &Syncs{Member: m, outbox: outbox, relay: syncRelay{outbox: outbox}}
	s.onSynced = s.reportSync
	return s
}

// Request records a node.Sync action. Start passes the newest request to the storage.
func (s *Syncs) Request(seq uint64) { s.requested = max(s.requested, seq) }

// SendAfter puts a message into the outbox as soon as sync number seq is complete. If the disk
// hangs and too many messages wait, SendAfter drops the message. Raft recovers by retrying.
func (s *Syncs) SendAfter(seq uint64, m node.Message) {
	if seq <= s.completed {
		s.outbox.peerMessages.add(m)
	} else if len(s.messages) < heldMessagesMax {
		s.messages = append(s.messages, heldMessage{seq, m})
	}
}

// Start starts the requested sync, if there is one. A storage in memory completes the sync at once,
// and Start then returns the result. Otherwise the result arrives in the mailbox, or in BeginTurn.
func (s *Syncs) Start() (_ SyncDone, isDone bool) {
	if !s.hasUnstarted() || len(s.inflight) >= syncsMax {
		return SyncDone{}, false
	}
	s.started = s.requested
	s.inflight = append(s.inflight, inflightSync{s.started, stats.Now()})
	if !s.Storage.Sync(s.started, s.onSynced) {
		return SyncDone{}, false
	}
	return SyncDone{Seq: s.started, Time: s.Stats.SyncDone(s.started)}, true
}

// reportSync runs on the storage's goroutine when a sync has ended.
func (s *Syncs) reportSync(seq uint64, err error) {
	var at time.Duration
	if err == nil {
		at = s.Stats.SyncDone(seq)
		if needsTurn := s.relay.onSynced(seq, at); !needsTurn {
			return
		}
	}
	// Post directly to this actor's mailbox: the PID may already belong to a restarted member.
	s.Mailbox.PostUserMessage(&SyncDone{Seq: seq, Err: err, Time: at})
}

// Complete records a successful sync, and moves the messages that waited for it to the outbox.
func (s *Syncs) Complete(done SyncDone) {
	s.completed = max(s.completed, done.Seq)
	completed := 0
	for completed < len(s.inflight) && s.inflight[completed].seq <= s.completed {
		s.Stats.RecordSync(s.inflight[completed].start, done.Time)
		s.latestSyncTime = done.Time - s.inflight[completed].start
		completed++
	}
	s.inflight = slices.Delete(s.inflight, 0, completed)
	released := 0
	for released < len(s.messages) && s.messages[released].seq <= s.completed {
		s.outbox.peerMessages.add(s.messages[released].message)
		released++
	}
	s.messages = slices.Delete(s.messages, 0, released)
}

// Requested returns the number of the newest sync that the node has requested.
func (s *Syncs) Requested() uint64 { return s.requested }

// IsComplete reports whether the sync with this number is complete.
func (s *Syncs) IsComplete(seq uint64) bool { return seq <= s.completed }

func (s *Syncs) hasUnstarted() bool { return s.requested > s.started }

// IsWriting reports whether a sync is in flight.
func (s *Syncs) IsWriting() bool { return len(s.inflight) > 0 }

// LatestDuration returns the duration of the latest complete sync.
func (s *Syncs) LatestDuration() time.Duration { return s.latestSyncTime }

// OldestAge returns the age of the oldest sync in flight. Call it only if IsWriting is true.
func (s *Syncs) OldestAge() time.Duration { return stats.Now() - s.inflight[0].start }
