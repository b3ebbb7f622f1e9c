package divergence

import (
	"time"

	"example.com/raftactor/actor/internal/apply"
	"example.com/raftactor/actor/internal/applyqueue"
	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/actor/internal/peers"
	"example.com/raftactor/actor/internal/replay"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A Detector compares the local member's command results and state with the peers' results and
// states. It sets Member.IsOutvoted when a majority of the voters agrees on a different state.
type Detector struct {
	results resultChecker
	states  comparisons
}

// New returns the detector of a member.
func New(
	m *core.Member, outbox *peers.Outbox, applyQueue *applyqueue.Queue, replayCheck *replay.Check,
) *Detector {
	_ = program() // read the executable now, because an upgrade may replace the file
	d := &Detector{states: comparisons{
		Member: m, outbox: outbox, applyQueue: applyQueue, replay: replayCheck,
	}}
	d.results = resultChecker{Member: m, outbox: outbox, comparisons: &d.states}
	d.states.onSender = d.results.dropOutdated
	return d
}

// Start sets Member.IsOutvoted again if the member's state differed from the majority's state
// before the restart.
func (d *Detector) Start() { d.states.restoreOutvoted() }

// OnMachineStarted keeps a member that was marked as diverged before its restart from staying out
// of service for ever. It clears the mark if the member is the only voter. It also clears a mark
// that rests only on command results, if the state machine cannot hash its state. Call it once
// Member.Machine is set.
func (d *Detector) OnMachineStarted() { d.states.clearUnverifiableOutvoted() }

// OnResults sends the peers c, this member's checksum of the results of a range of commands.
func (d *Detector) OnResults(c *node.ResultChecksum) { d.results.shareResults(c) }

// OnFound records a local value and sends it to the peers for comparison. The value is either a
// hash of the state, or a flag that shows whether a command was skipped.
func (d *Detector) OnFound(m *apply.Found) { d.states.onFound(m) }

// Charge takes the time for the trial of a snapshot from the budget for hashes.
func (d *Detector) Charge(cost time.Duration) { d.states.spent += cost }

// OnPeer handles a peer's result checksum, state hash, skip flag or request for a hash.
func (d *Detector) OnPeer(from node.ID, c *node.ResultChecksum) {
	if c.Comparison.Subject != 0 {
		d.states.onPeer(from, c)
	} else {
		d.results.compareResults(from, c)
	}
}

// Tick starts hashing the state if the member has caught up and a hash is due. It also resends
// unanswered messages.
func (d *Detector) Tick(hasCaughtUp bool) { d.states.tick(hasCaughtUp) }

// TicksUntilDue returns the number of ticks after which the raft actor must wake up and call Tick.
// applied is the node's applied index.
func (d *Detector) TicksUntilDue(applied node.Index) int64 {
	return d.states.ticksUntilDue(applied)
}

// StateProblem returns the problem DIVERGED if the members' states or skipped commands differ, or
// nil. It is safe for concurrent use. Different results are reported in Member.Problems instead.
func (d *Detector) StateProblem() *raftpb.Problem {
	return d.states.reported.Find(raftpb.Problem_DIVERGED)
}

// ReplayProblem returns the problem DIVERGED if this member's replay has changed results, or nil.
// It is safe for concurrent use.
func (d *Detector) ReplayProblem() *raftpb.Problem { return d.states.replay.Problem() }

// Notes returns the notes for a status that lists these members. It is safe for concurrent use.
func (d *Detector) Notes(members []*raftpb.MemberInfo) []string {
	return d.states.otherPrograms.notes(members)
}
