package replay

import (
	"math"
	"slices"
	"sync/atomic"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/actor/internal/apply"
	"example.com/raftactor/actor/internal/catchup"
	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/internal/contract/jump"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A Check compares a member's replay with the record of its last stop, and records the next stop.
// The raft actor owns it.
type Check struct {
	*core.Member
	catchUp *catchup.Tracker

	// last is the record of an earlier run that fits the log, or zero.
	last record
	// isPending is true until the applier has compared the replay with last.
	isPending bool
	// problem is set while the results differ. Any goroutine may read it.
	problem atomic.Pointer[raftpb.Problem]
	// startIndex is the log's last index at the member's start.
	startIndex node.Index
	// The results of the entries after provenAfter, up to provenThrough, are known to be the
	// original ones, although the member has replayed them.
	provenAfter, provenThrough node.Index
}

// A Testimony names the entries for whose effect a member is a witness: those after Last, which it
// has applied when they were new, and the ProvenCount entries before First.
type Testimony struct {
	First, Last node.Index
	ProvenCount uint32
}

func (t Testimony) covers(index node.Index) bool {
	return index > t.Last || index < t.First && t.First-index <= node.Index(t.ProvenCount)
}

// New returns the check of a member whose storage has just been opened.
func New(m *core.Member, catchUp *catchup.Tracker) *Check {
	log := m.Storage.Log()
	c := &Check{Member: m, catchUp: catchUp, startIndex: log.LastIndex()}
	_, memo := jump.Split(m.Node.DriverMemo())
	if last := decodeRecord(memo); last.isOf(log) {
		c.last = last
		c.isPending = last.isComparable(log.Snapshot().Index, m.Config.Version, m.Config.Skip)
	}
	return c
}

// Past returns the recorded run, for the applier.
func (c *Check) Past() apply.PastRun {
	past := apply.PastRun{Through: c.last.Through, Skips: c.last.skips, Scheme: c.last.scheme}
	if c.isPending {
		past.Results = new(c.last.Results)
	}
	return past
}

// IsPending reports whether the replay has yet to reach the end of the recorded run.
func (c *Check) IsPending() bool { return c.isPending }

// Differs reports whether the replay has changed results, and the new state is not accepted yet.
func (c *Check) Differs() bool { return c.Problem() != nil }

// Problem returns the problem DIVERGED if the replay differs, or nil. It is safe for concurrent
// use.
func (c *Check) Problem() *raftpb.Problem { return c.problem.Load() }

// OnReplayed handles the outcome of the applier's comparison.
func (c *Check) OnReplayed(m apply.Replayed) {
	c.isPending = false
	switch m.Outcome {
	case apply.ReplayEqual:
		c.provenAfter, c.provenThrough = c.last.ProvenAfter, c.last.Through
	case apply.ReplayDiffers:
		c.report()
	}
}

// report reports different results. The problem names the member itself, because DIVERGED without a
// member means that the member is outvoted.
func (c *Check) report() {
	snapshot, through := c.last.Results.Snapshot, c.last.Through
	problem := core.NewProblem(raftpb.Problem_DIVERGED, uint64(c.Config.ID),
		"the replay has changed the results of the commands %d to %d, so acknowledged data may "+
			"have changed: the program has changed without a higher Version, is not "+
			"deterministic, or restores another state; run the former program to get the former "+
			"state back, or accept this state with raftctl snapshot; until then, or until a "+
			"peer confirms its state, this member takes no snapshot, and its log grows",
		snapshot+1, through)
	c.problem.Store(problem)
	c.Logger.Error("the replay differs from the last run", "detail", problem.Detail)
	c.Publish(&event.Diverged{
		Group: c.Config.Group, Member: c.Config.ID, Peer: c.Config.ID,
		First: snapshot, Last: through,
	})
}

// OnRestored must be called when the state machine has restored a snapshot.
func (c *Check) OnRestored() { c.end("a snapshot from the leader") }

// OnSnapshotSaved must be called when the log has a new snapshot of this member's state.
func (c *Check) OnSnapshotSaved(index node.Index) { c.accept(index, "a requested snapshot") }

// OnEqualState must be called when a peer has the same state at index. peer is the result of its
// [Check.Testimony].
func (c *Check) OnEqualState(index node.Index, peer Testimony) {
	if c.Differs() && index >= c.last.Through && peer.covers(c.last.Through) {
		c.accept(index, "a peer with the same state")
		c.Step(c.memoWith(nil))
	}
}

// accept ends the problem, if there is one, because the state at index is now the right one.
func (c *Check) accept(index node.Index, reason string) {
	if c.Differs() {
		c.provenAfter, c.provenThrough = 0, index
		c.end(reason)
	}
}

func (c *Check) end(reason string) {
	if c.problem.Swap(nil) != nil {
		c.Logger.Info("the difference of the replay has ended", "reason", reason)
	}
}

// Testimony returns the entries for whose effect this member is a witness.
func (c *Check) Testimony() Testimony {
	if c.Differs() || c.IsOutvoted.Load() {
		return Testimony{Last: math.MaxUint64}
	}
	count := min(c.provenThrough-c.provenAfter, math.MaxUint32)
	return Testimony{First: c.provenThrough + 1, Last: c.lastReplayed(), ProvenCount: uint32(count)}
}

// lastReplayed returns the last entry that may have been committed before the member's start.
func (c *Check) lastReplayed() node.Index {
	if firstCommit := c.catchUp.FirstCommit(); firstCommit != 0 {
		return max(c.startIndex, firstCommit)
	}
	return math.MaxUint64
}

// Save stages the record of this run, whose applier has stopped with end. Closing the storage then
// writes it. An earlier record stays if the replay has differed, or has not reached its end.
func (c *Check) Save(end *apply.RunEnd) {
	log := c.Storage.Log()
	snapshot := log.Snapshot().Index
	if end == nil || c.isPending || c.Differs() || end.Through < c.last.Through ||
		end.Through <= snapshot {
		return
	}
	term, err := log.Term(end.Through)
	if err != nil {
		return
	}
	r := record{skips: skipsIn(c.Config.Skip, snapshot, end.Through), scheme: end.Scheme}
	r.Layout, r.Through, r.Term, r.Version = recordLayout, end.Through, term, c.Config.Version
	if r.ProvenAfter = c.provenAfter; c.provenThrough < min(end.Through, c.lastReplayed()) {
		r.ProvenAfter = min(end.Through, c.lastReplayed())
	}
	for _, sum := range end.Sums {
		if sum.Snapshot == snapshot {
			r.HasResults, r.Results = true, sum
		}
	}
	// Member.Step does nothing after the stop. If the log has failed, the next run is not checked.
	_, _ = c.Node.Step(c.memoWith(r.encode()))
}

// memoWith returns the event that replaces the record, and keeps the memo's other part.
func (c *Check) memoWith(record []byte) *node.DriverMemo {
	other, _ := jump.Split(c.Node.DriverMemo())
	return &node.DriverMemo{Data: slices.Concat(other, record)}
}
