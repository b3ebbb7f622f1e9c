package stats

import (
	"sync/atomic"
	"time"

	"example.com/raftactor/raftpb"
)

// Member contains the counters of a member. Any goroutine may update and read them, so that status
// and metrics do not have to wait for the raft actor.
type Member struct {
	// IsRestoring is true until the state machine has restored the snapshot from which it starts.
	// Cleared by the applier.
	IsRestoring atomic.Bool
	// RestoreReads counts the reads from the snapshots that the state machine restores. It shows
	// that a long restore advances.
	RestoreReads atomic.Uint64
	// Sessions is the number of sessions. Written by the applier.
	Sessions atomic.Int64
	// Overloaded counts the requests that were rejected because of a full queue.
	Overloaded atomic.Uint64
	// Synced is the newest completed sync.
	Synced atomic.Uint64
	// NoticesDropped counts the dropped log records and events.
	NoticesDropped atomic.Uint64
	// metrics are set soon after the start, if the actor system has metrics.
	metrics atomic.Pointer[metrics]
	// isSampled is true once a request of this turn is measured. Without metrics, one per turn is
	// enough, since reading the clock takes time. Owned by the raft actor.
	isSampled                bool
	proposalTimes, syncTimes latencies
	SavedSnapshot            atomic.Pointer[raftpb.SavedSnapshot]
}

// RecordRejected records a rejection.
func (v *Member) RecordRejected(code raftpb.Code) {
	if code == raftpb.Code_OVERLOADED {
		v.Overloaded.Add(1)
	}
	v.metrics.Load().rejected(code)
}

// RecordDroppedNotice records a dropped log record or event.
func (v *Member) RecordDroppedNotice() {
	v.NoticesDropped.Add(1)
	v.Count(noticesDropped)
}

// SyncDone records a completed sync, and returns its time.
func (v *Member) SyncDone(seq uint64) (at time.Duration) {
	for old := v.Synced.Load(); seq > old && !v.Synced.CompareAndSwap(old, seq); {
		old = v.Synced.Load()
	}
	return Now()
}

// Count counts an event in the metrics.
func (v *Member) Count(c Counter) { v.metrics.Load().count(c) }

// RecordSync records the duration of a sync from two results of [Now].
func (v *Member) RecordSync(start, done time.Duration) {
	v.metrics.Load().synced(start, done)
	v.syncTimes.add(done - start)
}

// StartTurn makes Sample select the next request. The raft actor calls it.
func (v *Member) StartTurn() { v.isSampled = false }

// Sample reports whether to measure a request. The raft actor calls it.
func (v *Member) Sample() bool {
	if v.isSampled && v.metrics.Load() == nil {
		return false
	}
	v.isSampled = true
	return true
}

// HasMetrics reports whether each request has to be measured.
func (v *Member) HasMetrics() bool { return v.metrics.Load() != nil }

// RecordProposal records the duration of a proposal that was admitted at the given time, as
// returned by [Now].
func (v *Member) RecordProposal(admitted time.Duration) {
	v.metrics.Load().applied(admitted)
	v.proposalTimes.add(Now() - admitted)
}

// Latencies returns the quantiles of the latest measurements, or nil where there are none.
func (v *Member) Latencies() (proposals, syncs *raftpb.Latency) {
	return v.proposalTimes.summary(), v.syncTimes.summary()
}

var processStart = time.Now()

// Now returns the time since the start of the process. Each request stores a timestamp, and a
// Duration takes less memory than a time.Time.
func Now() time.Duration { return time.Since(processStart) }
