package divergence

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/actor/internal/apply"
	"example.com/raftactor/actor/internal/applyqueue"
	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/actor/internal/peers"
	"example.com/raftactor/actor/internal/replay"
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

const (
	// idleMin is how long the applied index must stay unchanged before the member counts as idle.
	// All members are then probably at the same index, so their state hashes can be compared.
	idleMin = 200 * time.Millisecond
	// idleWaitMax is the time since the last hash after which a member hashes its state even if it
	// is not idle. Without this limit, a steady trickle of commands would prevent every comparison.
	// The gaps in a trickle can still be long enough for the peers to hash at the same index.
	idleWaitMax = 5 * time.Second
	// idleHashCostPerEntry and idleHashTimeDivisor define the time budget for hashing an idle
	// member's state: 20 µs for each entry since the last hash, plus 0.2 % of the elapsed time.
	idleHashCostPerEntry, idleHashTimeDivisor = 20 * time.Microsecond, 500
	// hashCostMin is the minimum cost that a hash is charged against the time budget. A small state
	// is quick to hash, but the messages that exchange the hash still cost more than a command.
	hashCostMin = 30 * time.Millisecond
	// repeatInterval is the time after which a member resends a value to the peers that have not
	// answered.
	repeatInterval = time.Second
	// stateRepeatsMax limits how often a state hash is resent, because a peer may never answer.
	stateRepeatsMax = 3
	// valuesMax limits both the number of local state hashes that a member keeps, and the number of
	// peers' values that wait for the matching local value.
	valuesMax = 32
)

// comparisons checks that all members have the same state, and have skipped the same commands. It
// compares two kinds of values at a log index: a hash of the state, and a flag that shows whether
// the command was skipped. A member sends each value that it computes to all peers. Each peer
// replies with its own value for that index, which it first computes if that is still possible.
// outvoted.go handles a state that differs from the majority's state.
type comparisons struct {
	*core.Member
	outbox     *peers.Outbox
	applyQueue *applyqueue.Queue
	replay     *replay.Check
	// onSender is called for each comparison message from a peer, so that resultChecker notices
	// when the peer's executable or storage has changed.
	onSender func(node.ID, *node.ResultChecksum)

	// replayEnd is the last log index at the member's start. checkReplay resets it to zero when the
	// check is done.
	replayEnd node.Index
	// hasHashFailed is true if the last attempt to hash the state failed.
	hasHashFailed bool
	states, skips []*ownValue
	// early lists the values from peers for which this member has not computed its own value yet.
	early       []peerValue
	differences []peerValue
	// repeatAt is the tick at which unanswered values are next resent.
	repeatAt int64
	// agreedAt is the newest index at which a majority of the voters has agreed on a state.
	agreedAt node.Index
	request  hashRequest
	// nextRequestAt is the earliest tick at which a new hashRequest may be sent to the leader.
	nextRequestAt int64
	// nextDemandAt is the earliest tick at which this member, as the leader, may again ask all
	// members for their hashes.
	nextDemandAt int64
	// reported stores the DIVERGED problem for states and skipped commands. Member.Problems holds
	// only one problem of each kind, and resultChecker resolves DIVERGED there as soon as the
	// results match again, even if the states still differ.
	reported      core.Problems
	otherPrograms otherPrograms

	// applied is the node's applied index, which last changed at the tick appliedAt.
	applied   node.Index
	appliedAt int64
	// hashed and hashedAt are the log index and the tick of the last attempt to hash the state.
	hashed   node.Index
	hashedAt int64
	// cost is the duration of the last hash, but at least costMin.
	cost time.Duration
	// costMin is the lower bound for cost. It is zero until tick requests its first hash, and
	// hashCostMin afterwards.
	costMin time.Duration
	// spent is the duration of the last hash, and of the trials of snapshots since then.
	spent time.Duration
}

// An ownValue is a state hash or skip flag of this member, together with the peers' answers.
type ownValue struct {
	node.Comparison
	answered []node.ID
	// differing lists the peers' answers that differ from this member's value.
	differing []peerValue
	repeats   int
}

// A peerValue is a state hash or skip flag that a peer has sent.
type peerValue struct {
	node.Comparison
	peer        node.ID
	incarnation node.Incarnation
	// isOtherProgram is true if the peer runs a different executable or version. The peer may then
	// encode the same state differently, so an unequal hash proves nothing.
	isOtherProgram bool
	// testimony names the entries for whose effect the peer is a witness.
	testimony replay.Testimony
}

func (c *comparisons) hashesState() bool { return c.Machine != nil && c.Machine.Hasher != nil }

func (c *comparisons) canHash() bool { return c.hashesState() && !c.hasHashFailed }

func (c *comparisons) ticksUntilDue(applied node.Index) int64 {
	return min(c.ticksUntilIdleHash(applied), c.ticksUntilRequestIsDue())
}

// ticksUntilIdleHash returns the number of ticks after which tick should check whether the member
// has become idle, in order to hash the state. It returns math.MaxInt64 if no check is needed.
func (c *comparisons) ticksUntilIdleHash(applied node.Index) int64 {
	switch {
	case !c.hashesState() || !c.canAffordHash():
		return math.MaxInt64
	case applied != c.applied:
		return 1
	case c.isIdle():
		return math.MaxInt64
	}
	return c.appliedAt + c.Ticks(idleMin) - c.Clock
}

func (c *comparisons) isIdle() bool {
	return c.Clock-c.appliedAt >= c.Ticks(idleMin)
}

// tick starts hashing the state if the member is idle or a hash is overdue, provided that the time
// budget allows it. tick also resends unanswered requests and values.
func (c *comparisons) tick(hasCaughtUp bool) {
	now := c.Node.Status()
	if now.Applied != c.applied {
		c.applied, c.appliedAt = now.Applied, c.Clock
	}
	isOverdue := c.Clock-c.hashedAt >= c.Ticks(idleWaitMax) ||
		c.hasPassedReplay() && c.costMin == 0
	if c.hashesState() && hasCaughtUp && c.applied > c.hashed && (c.isIdle() || isOverdue) &&
		len(now.Configuration.Members) > 1 && c.canAffordHash() {
		c.hashed, c.hashedAt, c.costMin = c.applied, c.Clock, hashCostMin
		c.applyQueue.Work().Add(&apply.Compare{Subject: node.SubjectState, Index: c.applied})
	}
	c.checkReplay()
	if c.replay.Differs() && hasCaughtUp && c.canHash() && len(now.Configuration.Members) > 1 {
		c.requestHashes(c.agreedAt + 1) // a majority is not enough: the member needs a witness
	}
	c.advanceRequest()
	if c.Clock >= c.repeatAt {
		c.repeatAt = c.Clock + c.Ticks(repeatInterval)
		c.repeat()
	}
}

// hasPassedReplay reports whether a restarted member has replayed its stored log and applied a
// newer entry. It returns false again once checkReplay has finished its check.
func (c *comparisons) hasPassedReplay() bool { return c.replayEnd > 1 && c.applied > c.replayEnd }

// checkReplay verifies the state of a restarted member. Replaying the log may produce a different
// state, which must be detected before a rolling restart reaches the next member.
//
// In a busy group, the peers cannot answer the member's first hash, because they have already
// passed its index. If hashing is cheap, checkReplay therefore asks all members to hash at a common
// index.
func (c *comparisons) checkReplay() {
	if !c.hasPassedReplay() || len(c.states) == 0 || c.applied <= c.states[0].Index {
		return
	}
	c.replayEnd = 0
	if c.cost <= hashCostMin {
		c.requestHashes(c.states[0].Index)
	}
}

// repeat resends the values that peers have not answered, and rechecks whether the known
// differences still exist.
func (c *comparisons) repeat() {
	if n := len(c.states); n > 0 && c.states[n-1].repeats < stateRepeatsMax {
		c.states[n-1].repeats++
		c.broadcast(c.states[n-1])
	}
	for _, own := range c.skips {
		if slices.Contains(c.applyQueue.Skips(), own.Index) {
			c.broadcast(own)
		}
	}
	c.resolve(func(d peerValue) bool { return !c.isMember(d.peer, d.incarnation) })
	c.clearUnverifiableOutvoted()
	// A peer that has restarted without Config.Skip no longer sends its skip flag unasked. Send the
	// local flag, so that the peer replies.
	for _, d := range c.differences {
		if own := c.find(d.Comparison); own != nil && d.Subject == node.SubjectSkipped {
			c.send(d.peer, own.Comparison)
		}
	}
}

// canAffordHash reports whether the time budget has grown by the cost of the previous hash, and of
// the trials of snapshots since then. The first hash after a start needs no budget.
func (c *comparisons) canAffordHash() bool {
	budget := time.Duration(c.applied-c.hashed)*idleHashCostPerEntry +
		time.Duration(c.Clock-c.hashedAt)*c.Config.TickInterval/idleHashTimeDivisor
	return c.hashed == 0 || budget >= max(c.cost, c.spent)
}

// onFound records a state hash or skip flag that this member has computed. It compares the value
// with the peers' values that arrived earlier, and sends it to the remaining peers.
func (c *comparisons) onFound(m *apply.Found) {
	if m.Subject == node.SubjectState {
		c.hashed, c.hashedAt, c.cost = max(c.hashed, m.Index), c.Clock, max(m.Cost, c.costMin)
		c.spent, c.hasHashFailed = m.Cost, m.Err != nil
	}
	if panicked, ok := errors.AsType[*apply.MachinePanic](m.Err); ok {
		c.Logger.Error("hashing the state panicked", "error", m.Err, "stack", panicked.Stack)
	}
	own := new(ownValue)
	own.Subject, own.Index, own.Value = m.Subject, m.Index, m.Value
	if m.Err != nil {
		c.clearUnverifiableOutvoted()
		return
	}
	if c.find(own.Comparison) != nil {
		return
	}
	if m.Subject == node.SubjectState {
		c.states = appendBounded(c.states, own, valuesMax)
	} else {
		c.skips = appendBounded(c.skips, own, hooks.SkipMax)
	}
	c.early = slices.DeleteFunc(c.early, func(v peerValue) bool {
		isMatch := v.Subject == own.Subject && v.Index == own.Index
		if isMatch {
			c.compare(own, v)
		}
		return isMatch
	})
	c.broadcast(own)
}

// onPeer handles a peer's state hash, skip flag or request for a hash.
func (c *comparisons) onPeer(from node.ID, m *node.ResultChecksum) {
	if m.Group != c.Node.Configuration().Group || !c.isMember(from, m.Incarnation) {
		return
	}
	c.onSender(from, m)
	v := peerValue{Comparison: m.Comparison, peer: from, incarnation: m.Incarnation}
	v.testimony = replay.Testimony{First: m.First, Last: m.Last, ProvenCount: m.Checksum}
	v.isOtherProgram = v.Subject == node.SubjectState && m.Program != c.program()
	if v.Subject == node.SubjectState && c.hashesState() {
		c.otherPrograms.record(v, c.isMember)
	}
	switch own := c.find(v.Comparison); {
	case v.Subject == node.SubjectHashRequest && v.Index == 0:
		c.demandHashes()
	case v.Subject == node.SubjectHashRequest:
		c.hashOnDemand(v.Index)
	case v.isOtherProgram && !c.IsOutvoted.Load() && !c.replay.Differs():
		c.resolve(func(d peerValue) bool { return d.peer == from && d.Subject == v.Subject })
	case own != nil:
		c.compare(own, v)
	default:
		c.early = appendBounded(c.early, v, valuesMax)
		c.applyQueue.Work().Add(&apply.Compare{Subject: v.Subject, Index: v.Index})
	}
}

func (c *comparisons) compare(own *ownValue, v peerValue) {
	if v.isOtherProgram && own.Value != v.Value {
		return
	}
	own.record(v)
	if !v.IsReply {
		reply := own.Comparison
		reply.IsReply = true
		c.send(v.peer, reply)
	}
	isSameMatter := func(d peerValue) bool {
		return d.peer == v.peer && d.Subject == v.Subject &&
			(d.Subject == node.SubjectState || d.Index == v.Index)
	}
	if own.Value == v.Value && v.Subject == node.SubjectState {
		c.replay.OnEqualState(v.Index, v.testimony)
	}
	if own.Value == v.Value {
		c.resolve(func(d peerValue) bool { return isSameMatter(d) && d.Index <= v.Index })
	} else if !slices.ContainsFunc(c.differences, isSameMatter) {
		c.differences = append(c.differences, v)
		c.Logger.Error("members have diverged", "peer", uint64(v.peer), "detail", v.difference())
		c.report()
		c.Publish(&event.Diverged{
			Group: c.Config.Group, Member: c.Config.ID, Peer: v.peer, First: v.Index, Last: v.Index,
		})
	}
	c.checkMajority(own)
}

// record stores a peer's answer. It replaces any earlier answer from the same peer, whose value may
// have changed in a restart.
func (own *ownValue) record(v peerValue) {
	if !slices.Contains(own.answered, v.peer) {
		own.answered = append(own.answered, v.peer)
	}
	own.differing = slices.DeleteFunc(own.differing, v.hasSamePeer)
	if own.Value != v.Value {
		own.differing = append(own.differing, v)
	}
}

func (v peerValue) hasSamePeer(other peerValue) bool { return v.peer == other.peer }

// resolve drops the differences that have ended.
func (c *comparisons) resolve(hasEnded func(peerValue) bool) {
	if slices.ContainsFunc(c.differences, hasEnded) {
		c.differences = slices.DeleteFunc(c.differences, hasEnded)
		c.report()
	}
}

// report updates the DIVERGED problem. If this member's state differs from the majority's state,
// Problem.Member is zero. Otherwise Problem.Member is the first peer with a different value.
func (c *comparisons) report() {
	switch {
	case c.IsOutvoted.Load():
		c.reported.Report(raftpb.Problem_DIVERGED, 0, "%s", c.describeOutvoted())
	case len(c.differences) == 0:
		c.reported.Resolve(raftpb.Problem_DIVERGED)
	default:
		d := c.differences[0]
		c.reported.Report(raftpb.Problem_DIVERGED, uint64(d.peer), "%s", d.difference())
	}
}

// difference explains to an operator how the peer's value v differs from the local value.
func (v peerValue) difference() string {
	if v.Subject == node.SubjectState {
		return fmt.Sprintf("member %d has another state at index %d: applying is not "+
			"deterministic, a release has changed the effect of old commands, or a snapshot "+
			"restores another state", v.peer, v.Index)
	}
	verbs := "applied the command at index %d, and this member has skipped it"
	if v.Value != 0 {
		verbs = "skipped the command at index %d, and this member has applied it"
	}
	return fmt.Sprintf("member %d has "+verbs+": Skip is only for a command that fails, and must "+
		"be the same on all members", v.peer, v.Index)
}

func (c *comparisons) find(v node.Comparison) *ownValue {
	for _, values := range [][]*ownValue{c.states, c.skips} {
		for _, own := range values {
			if own.Subject == v.Subject && own.Index == v.Index {
				return own
			}
		}
	}
	return nil
}

func (c *comparisons) broadcast(own *ownValue) {
	for _, m := range c.Node.Configuration().Members {
		if m.ID != c.Config.ID && !slices.Contains(own.answered, m.ID) {
			c.send(m.ID, own.Comparison)
		}
	}
}

func (c *comparisons) sendToAll(v node.Comparison) { c.broadcast(&ownValue{Comparison: v}) }

func (c *comparisons) send(to node.ID, v node.Comparison) {
	m := &node.ResultChecksum{
		Group: c.Node.Configuration().Group, Incarnation: c.Node.Status().Incarnation,
		Program: c.program(), Comparison: v,
	}
	if v.Subject == node.SubjectState {
		t := c.replay.Testimony()
		m.First, m.Last, m.Checksum = t.First, t.Last, t.ProvenCount
	}
	c.outbox.Send(&node.PeerEnvelope{To: to, Checksum: m})
}

// program returns a number that identifies the executable and the state machine's version.
func (c *comparisons) program() uint32 { return program() + c.Config.Version }

func (c *comparisons) isMember(id node.ID, incarnation node.Incarnation) bool {
	m, ok := c.Node.Configuration().Member(id)
	return ok && (m.Incarnation == 0 || m.Incarnation == incarnation)
}

// appendBounded appends element to list. If the list is full, it first drops the oldest element.
func appendBounded[T any](list []T, element T, limit int) []T {
	if len(list) == limit {
		list = slices.Delete(list, 0, 1)
	}
	return append(list, element)
}
