package divergence

import (
	"example.com/raftactor/internal/engine/apply"
	"example.com/raftactor/internal/engine/shared/applyfeed"
	"example.com/raftactor/internal/engine/shared/core"
	"example.com/raftactor/internal/engine/shared/peers"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A Detector compares the results and the state of its member with those of the other members.
// It sets Member.IsOutvoted while a majority of the voters agrees on a different state.
type Detector struct {
	results results
	states  comparisons
}

// New returns the detector of a member.
func New(m *core.Member, outbox *peers.Outbox, feed *applyfeed.Feed) *Detector {
	_ = program() // read the executable now, because an upgrade may replace the file
	d := &Detector{states: comparisons{Member: m, outbox: outbox, feed: feed}}
	d.results = results{Member: m, outbox: outbox, comparisons: &d.states}
	d.states.onSender = d.results.dropOutdated
	return d
}

// Start keeps the member outvoted if it was outvoted before its restart.
func (d *Detector) Start() { d.states.recallVerdict() }

// OnMachineStarted ends a stored verdict that the state machine cannot confirm with a hash.
func (d *Detector) OnMachineStarted() { d.states.reviewVerdict() }

// OnResults sends the applier's checksum of a block of results to the other members.
func (d *Detector) OnResults(c *node.ResultChecksum) { d.results.shareResults(c) }

// OnFound sends a hash of the state, or the fate of a skipped command, to the other members.
func (d *Detector) OnFound(m *apply.Found) { d.states.onFound(m) }

// OnPeer compares a peer's checksum or hash with this member's.
func (d *Detector) OnPeer(from node.ID, c *node.ResultChecksum) {
	if c.Comparison.Subject != 0 {
		d.states.onPeer(from, c)
	} else {
		d.results.compareResults(from, c)
	}
}

// Tick requests a hash if the member has caught up and is idle, and repeats unanswered messages.
func (d *Detector) Tick(hasCaughtUp bool) { d.states.tick(hasCaughtUp) }

// TicksUntilDue returns the number of ticks after which the detector needs a turn. applied is the
// node's applied index.
func (d *Detector) TicksUntilDue(applied node.Index) int64 {
	return d.states.ticksUntilDue(applied)
}

// StateProblem returns the problem DIVERGED if states or skipped commands differ, or nil. Different
// results are reported in Member.Problems instead. It is safe for concurrent use.
func (d *Detector) StateProblem() *raftpb.Problem {
	return d.states.reported.Find(raftpb.Problem_DIVERGED)
}
