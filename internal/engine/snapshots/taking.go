package snapshots

import (
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/internal/engine/apply"
	"example.com/raftactor/internal/engine/reject"
	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/internal/engine/shared/applyfeed"
	"example.com/raftactor/internal/engine/shared/core"
	"example.com/raftactor/internal/engine/stats"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// ownSnapshots follows the snapshots of this member's machine.
type ownSnapshots struct {
	*core.Member
	feed *applyfeed.Feed

	// requests wait for a snapshot that covers their index.
	requests []*request.Request
	// toCover is an index that needs a snapshot although no request waits for one, or zero.
	toCover node.Index
	// owedAt is the index from which on a snapshot is to be taken out of turn, or zero.
	owedAt node.Index
	// compactIndex is the index up to which the storage needs compaction, or zero if that is
	// handled. The storage writes it.
	compactIndex atomic.Uint64

	// unadopted are the saved snapshots that cover entries that are not durable yet.
	unadopted []*apply.SnapshotEnded

	// unwanted is the snapshot from before the start, until it is known to have a permitted form.
	unwanted unwantedSnapshot

	// recent are the indices of the last snapshots of an outvoted member.
	recent []node.Index

	// damaged is the finding about the latest snapshot, or zero.
	damaged snapshotDamaged
	// stalledAt is the index of the running snapshot if that has stalled, or zero.
	stalledAt node.Index
	// lastFailure describes why the last snapshot was not taken or not restored, or is empty.
	lastFailure string
	// lackedRoom: the disk was too full for the snapshot of lastFailure.
	lackedRoom bool
}

// onCompactionNeeded records up to which index the storage needs compaction. The storage calls it
// on its own goroutine. At most one compactionNeeded waits in the mailbox.
func (s *ownSnapshots) onCompactionNeeded(through node.Index) {
	if s.compactIndex.Swap(uint64(through)) == 0 {
		s.Mailbox.PostUserMessage(compactionNeeded{})
	}
}

// compact handles a compactionNeeded.
func (s *ownSnapshots) compact() {
	s.Step(&node.RequestCompaction{
		Through: node.Index(s.compactIndex.Swap(0)), Urgent: s.Storage.Stats().DiskNearlyFull,
	})
}

// compactionNeeded: compactIndex is not zero.
type compactionNeeded struct{}

func (compactionNeeded) IgnoreDeadLetterLogging() {}

// serveSnapshotRequests answers the requests that the latest snapshot covers, and takes another one
// for the rest.
func (s *ownSnapshots) serveSnapshotRequests() {
	saved := s.Node.Status().Snapshot
	if len(s.requests) > 0 {
		s.compactSkips(saved)
	}
	s.PublishStatus()
	isUnwanted := s.unwanted.is(saved)
	s.requests = slices.DeleteFunc(s.requests, func(c *request.Request) bool {
		if c.Index <= saved && !isUnwanted {
			c.Answer(s.System, request.Reply{Index: saved})
		}
		return c.Answered.Load()
	})
	s.feed.SetSnapshotAwaited(len(s.requests) > 0)
	if len(s.requests) > 0 && isUnwanted {
		s.replaceUnwanted()
	}
	if len(s.requests) > 0 || saved < s.toCover {
		s.Step(&node.RequestSnapshot{})
	}
}

// compactSkips removes the skipped commands that a snapshot covers from the log, which would
// otherwise retain them. After that, no other member can get them from this one.
func (s *ownSnapshots) compactSkips(saved node.Index) {
	for _, index := range s.feed.Skips() {
		if index <= saved && index >= s.Node.Status().FirstIndex {
			s.Step(&node.RequestCompaction{Through: index})
		}
	}
}

// cover takes a snapshot that covers an applied index.
func (s *ownSnapshots) cover(index node.Index) {
	s.toCover = index
	s.serveSnapshotRequests()
}

// snapshotEnded reports a snapshot to the node and to the requests for it.
func (s *ownSnapshots) snapshotEnded(m *apply.SnapshotEnded) {
	if m.Err != nil {
		s.snapshotFailed(m)
		return
	}
	s.unadopted = append(s.unadopted, m)
	s.adoptDurable()
}

// adoptDurable passes the saved snapshots to the node whose entries the log has stored. The machine
// may be ahead of the disk, but no store and no backup has to expect a snapshot that is.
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
	s.limitKeptLog(m.Meta.Index)
	s.lastFailure = ""
	s.updateProblem()
	s.serveSnapshotRequests()
	if s.keepSnapshot(m.Meta.Handle) {
		s.Publish(&event.SnapshotSaved{Group: s.Config.Group, Member: s.Config.ID, Index: m.Meta.Index})
	}
}

// keptSnapshotsMax is the number of snapshots over which limitKeptLog lets a log grow.
const keptSnapshotsMax = 8

// limitKeptLog bounds the log of an outvoted member whose store does not know its room, such as one
// in memory. Other stores request an urgent compaction themselves.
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

// snapshotDeferred ends an attempt that has come too early for a durable machine.
func (s *ownSnapshots) snapshotDeferred(m *apply.SnapshotDeferred) {
	s.owedAt = m.Until
	s.Step(&node.SnapshotFailed{Index: m.Index})
}

// restored reports how the machine has got the state of a snapshot.
func (s *ownSnapshots) restored(m *apply.Restored) {
	switch {
	case m.Err != nil:
		s.Logger.Error("the snapshot does not restore; built its state from the log",
			"index", uint64(m.Index), "error", m.Err)
		s.lastFailure = fmt.Sprintf("the snapshot at %d does not restore, so "+
			"the member has built its state from the log: %v", m.Index, m.Err)
		s.owedAt, s.lackedRoom = m.Index+1, false
	case !m.IsKept:
		s.lastFailure = "" // a received one has shortened the log
		s.Publish(&event.SnapshotRestored{Group: s.Config.Group, Member: s.Config.ID, Index: m.Index})
	}
	s.updateProblem()
	s.serveSnapshotRequests()
}

// takeIfOwed takes the snapshot that has waited for the machine.
func (s *ownSnapshots) takeIfOwed(applied node.Index) {
	if s.owedAt != 0 && applied >= s.owedAt {
		s.owedAt = 0
		s.Step(&node.RequestSnapshot{})
	}
}

// keepSnapshot reports whether the log uses a snapshot that the node has just received.
// Otherwise it came too late, and keepSnapshot drops it.
func (s *ownSnapshots) keepSnapshot(handle any) bool {
	if s.IsStopped() {
		return false // the store drops it when the member opens it again
	}
	if s.Storage.Log().Snapshot().Handle == handle {
		return true
	}
	s.Storage.DropSnapshot(handle)
	return false
}

// take has a request wait for a snapshot of all applied entries.
func (s *ownSnapshots) take(c *request.Request) {
	c.Index, c.Submitted = s.Node.Status().Applied, true
	if s.damaged.err != nil && c.Index <= s.damaged.index { // a new one needs a higher index
		c.Reject(s.System, reject.New(raftpb.Code_FAILED_PRECONDITION, raftpb.Outcome_NOT_APPLIED,
			"%s", s.describeDamage()))
		return
	}
	s.requests = append(s.requests, c)
	s.serveSnapshotRequests()
}
