package snapshots

import (
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/actor/internal/apply"
	"example.com/raftactor/actor/internal/applyqueue"
	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/actor/internal/replay"
	"example.com/raftactor/internal/contract/jump"
	"example.com/raftactor/internal/observe/stats"
	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// ownSnapshots tracks the snapshots that this member takes of its own state machine.
type ownSnapshots struct {
	*core.Member
	applyQueue    *applyqueue.Queue
	replay        *replay.Check
	confirmations confirmations
	trials        trials

	// requests lists the snapshot requests. Each waits for a snapshot that covers its Index.
	requests []*request.Request
	// dueAt is the applied index at which to take an extra snapshot, outside the node's regular
	// schedule, or zero.
	dueAt node.Index
	// compactIndex is the index up to which the storage has asked to compact the log, or zero if no
	// request is pending. The storage's goroutine sets it.
	compactIndex atomic.Uint64

	// running is the index of the snapshot that is being written, or zero.
	running node.Index
	// superseded is the index of the last snapshot that a backup has made the member abandon. The
	// writer of a snapshot reads it.
	superseded atomic.Uint64
	// isWithheld is true if a snapshot was due, but would have made a doubtful replay permanent.
	isWithheld bool
	// isForStream is true if the running snapshot may go only to a streamed backup. The writer of a
	// snapshot reads it.
	isForStream atomic.Bool

	// jump is the pending jump after a recovery, or zero.
	jump jump.Record

	// unadopted lists the saved snapshots that the node does not know of yet, because the entries
	// that they cover are not yet durable.
	unadopted []*apply.SnapshotEnded

	// recent lists the indices of the latest snapshots, oldest first, for limitKeptLog.
	recent []node.Index

	// damaged describes the damage found in the latest snapshot, or is the zero value.
	damaged snapshotDamaged
	// stalledAt is the index of the snapshot whose writing has stalled, or zero.
	stalledAt node.Index
	// lastFailure describes why the last snapshot was not taken or not restored, or is empty.
	lastFailure string
	// wasDiskFull is true if a full disk caused lastFailure.
	wasDiskFull bool
}

// onCompactionNeeded records up to which index the storage needs compaction. The storage calls it
// on its own goroutine. At most one compactionNeeded waits in the mailbox.
func (s *ownSnapshots) onCompactionNeeded(through node.Index) {
	if s.compactIndex.Swap(uint64(through)) == 0 {
		s.Mailbox.PostUserMessage(compactionNeeded{})
	}
}

// compact passes the storage's pending compaction request to the node.
func (s *ownSnapshots) compact() {
	s.Step(&node.RequestCompaction{
		Through: node.Index(s.compactIndex.Swap(0)), Urgent: s.Storage.Stats().DiskNearlyFull,
	})
}

// compactionNeeded notifies the raft actor that the storage has set ownSnapshots.compactIndex.
type compactionNeeded struct{}

// IgnoreDeadLetterLogging keeps the message out of Proto.Actor's dead letter log.
func (compactionNeeded) IgnoreDeadLetterLogging() {}

// serveSnapshotRequests answers the requests that the latest snapshot covers, once it is durable.
// It asks the node for a new snapshot if any requests remain.
func (s *ownSnapshots) serveSnapshotRequests() {
	saved := s.Node.Status().Snapshot
	s.rejectStoredBackups()
	if len(s.requests) > 0 {
		s.compactSkips(saved)
	}
	s.PublishStatus()
	s.requests = slices.DeleteFunc(s.requests, func(c *request.Request) bool {
		if c.Index <= saved {
			s.confirmations.reply(c, saved)
			return true
		}
		return c.Answered.Load()
	})
	s.applyQueue.SetSnapshotAwaited(len(s.requests) > 0)
	if len(s.requests) > 0 {
		s.Step(&node.RequestSnapshot{})
	}
}

// compactSkips compacts the log through each skipped command that the snapshot at index saved
// covers. Commands are skipped because they make the state machine fail. If the log retained them,
// this member could replicate them to a new member, which would fail, too.
func (s *ownSnapshots) compactSkips(saved node.Index) {
	for _, index := range s.applyQueue.Skips() {
		if index <= saved && index >= s.Node.Status().FirstIndex {
			s.Step(&node.RequestCompaction{Through: index})
			s.confirmations.onRecordWritten()
		}
	}
}

// begin passes a snapshot that the node has started to the applier, unless it has to be withheld.
func (s *ownSnapshots) begin(meta node.SnapshotMeta) {
	if !s.mayStore() && !s.mayStream() {
		s.Mailbox.PostUserMessage(snapshotWithheld{meta.Index})
		return
	}
	s.isWithheld = s.isWithheld && !s.mayStore()
	s.isForStream.Store(!s.mayStore())
	log := s.Storage.Log()
	s.applyQueue.Work().Add(&apply.TakeSnapshot{
		Meta: meta, Applied: s.stateIndex(meta),
		First: log.FirstIndex(), Saved: log.Snapshot().Index,
	})
	s.running = meta.Index
	s.serveBeginRequests()
}

// onEnded handles the result of writing a snapshot, which may be a failure.
func (s *ownSnapshots) onEnded(m *apply.SnapshotEnded) {
	s.running = 0
	switch {
	case errors.Is(m.Err, errWithheld):
		s.onWithheld(m.Meta.Index)
	case errors.Is(m.Err, errSuperseded):
		s.Step(&node.SnapshotFailed{Index: m.Meta.Index})
		s.serveSnapshotRequests()
	case m.Err != nil:
		s.onFailed(m)
	case m.Meta.Index == s.jump.To:
		s.finishJump(m)
	default:
		s.unadopted = append(s.unadopted, m)
		s.adoptDurable()
	}
}

// adoptDurable passes each saved snapshot to the node once the entries that it covers are durable.
// The state machine may be ahead of this member's disk. The wait ensures that stores and backups
// never see a snapshot that is ahead of the durable log.
func (s *ownSnapshots) adoptDurable() {
	for len(s.unadopted) > 0 && s.unadopted[0].Meta.Index <= s.Node.Status().Durable {
		m := s.unadopted[0]
		s.unadopted = s.unadopted[1:]
		s.adopt(m)
	}
}

func (s *ownSnapshots) adopt(m *apply.SnapshotEnded) {
	s.Stats.Count(stats.SnapshotsTaken)
	s.Stats.SavedSnapshot.Store(&raftpb.SavedSnapshot{
		Index: uint64(m.Meta.Index), Bytes: m.StoredBytes, DurationMs: m.Took.Milliseconds(),
		TimeUnixMs: time.Now().UnixMilli(),
	})
	s.Step(&node.SnapshotSaved{Meta: m.Meta, Bytes: int64(m.Bytes)})
	s.confirmations.onRecordWritten()
	s.replay.OnSnapshotSaved(m.Meta.Index)
	s.limitKeptLog(m.Meta.Index)
	s.trials.onSnapshotSaved(m.Meta.Index, s.Clock)
	s.lastFailure = ""
	s.updateProblem()
	s.serveSnapshotRequests()
	if s.keepSnapshot(m.Meta.Handle) {
		s.confirmations.publish(m.Meta.Index)
	}
}

// keptSnapshotsMax is how many snapshots back the log of a diverged member reaches, if the store
// does not know its capacity. See limitKeptLog.
const keptSnapshotsMax = 8

// limitKeptLog bounds the log of a member whose state differs from the majority's state. That
// member must not send snapshots, so it keeps its log for peers until the store requests an urgent
// compaction. A store that does not know its capacity, such as the in-memory store, never makes
// that request, so limitKeptLog makes it instead.
func (s *ownSnapshots) limitKeptLog(saved node.Index) {
	if !s.IsOutvoted.Load() || s.Storage.Stats().DiskBytes != 0 {
		s.recent = nil
		return
	}
	s.recent = append(s.recent, saved)
	s.recent = s.recent[max(0, len(s.recent)-keptSnapshotsMax):]
	if len(s.recent) == keptSnapshotsMax {
		s.Step(&node.RequestCompaction{Through: s.recent[0], Urgent: true})
	}
}

// onDeferred postpones a snapshot until m.Until is applied. A state machine that persists its own
// state can be ahead of the requested index, and cannot write a snapshot of an earlier state.
func (s *ownSnapshots) onDeferred(m *apply.SnapshotDeferred) {
	s.dueAt, s.running = m.Until, 0
	s.Step(&node.SnapshotFailed{Index: m.Index})
}

// onRestored reports the result of restoring a snapshot. If the state had to be rebuilt from the
// log instead, onRestored schedules a new snapshot.
func (s *ownSnapshots) onRestored(m *apply.Restored) {
	s.replay.OnRestored()
	switch {
	case m.Err != nil:
		s.Logger.Error("the snapshot does not restore; built its state from the log",
			"index", uint64(m.Index), "error", m.Err)
		s.lastFailure = fmt.Sprintf("the snapshot at %d does not restore, so "+
			"the member has built its state from the log: %v", m.Index, m.Err)
		s.dueAt, s.wasDiskFull = m.Index+1, false
	case !m.IsKept:
		// A snapshot from the leader has compacted the log, and has replaced the tried state.
		s.lastFailure, s.trials.failure = "", nil
		s.Publish(&event.SnapshotRestored{
			Group: s.Config.Group, Member: s.Config.ID, Index: m.Index,
		})
	}
	s.updateProblem()
	s.serveSnapshotRequests()
}

// takeIfDue requests the scheduled snapshot once the state machine has applied dueAt.
func (s *ownSnapshots) takeIfDue(applied node.Index) {
	if s.dueAt != 0 && applied >= s.dueAt {
		s.dueAt = 0
		s.Step(&node.RequestSnapshot{})
	}
}

// keepSnapshot reports whether the log uses a snapshot that was just passed to the node. If not,
// the snapshot is already outdated, and keepSnapshot drops it from the storage.
func (s *ownSnapshots) keepSnapshot(handle any) bool {
	if s.IsStopped() {
		return false // the store drops an unused snapshot when it is next opened
	}
	if s.Storage.Log().Snapshot().Handle == handle {
		return true
	}
	s.Storage.DropSnapshot(handle)
	return false
}

// take makes a request wait for a snapshot that covers all entries applied so far.
func (s *ownSnapshots) take(c *request.Request) {
	c.Index, c.Submitted = s.Node.Status().Applied, true
	// A damaged snapshot can be replaced only by a snapshot with a higher index.
	if s.damaged.err != nil && c.Index <= s.damaged.index {
		c.Reject(s.System, reject.New(raftpb.Code_FAILED_PRECONDITION, raftpb.Outcome_NOT_APPLIED,
			"%s", s.describeDamage()))
		return
	}
	s.requests = append(s.requests, c)
	s.serveSnapshotRequests()
	s.serveBeginRequests()
}
