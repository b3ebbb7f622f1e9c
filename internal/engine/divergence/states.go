package divergence

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"time"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/internal/engine/apply"
	"example.com/raftactor/internal/engine/shared/applyfeed"
	"example.com/raftactor/internal/engine/shared/core"
	"example.com/raftactor/internal/engine/shared/peers"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

const (
	// pauseMin is the time without entries after which all members probably are at the same index.
	pauseMin = 200 * time.Millisecond
	// pauseWaitMax is the time after which a member hashes without a pause. Commands that come so
	// rarely leave the others at the same index long enough.
	pauseWaitMax = 5 * time.Second
	// A hash in a pause is paid for by the entries since the last one, and by 0.2 % of the time.
	pauseHashCostPerEntry, pauseHashTimeDivisor = 20 * time.Microsecond, 500
	// hashCostMin stands for the messages, which cost more than a command if the state is small.
	hashCostMin = 30 * time.Millisecond
	// A member sends a value again after repeatInterval to those that have not answered. It gives
	// up on a state after stateRepeatsMax times: older releases never answer.
	repeatInterval, stateRepeatsMax = time.Second, 3
	// valuesMax limits the hashes that a member keeps, and the values of others that wait for one.
	valuesMax = 32
)

// comparisons compares this member's state, and the commands that it has skipped, with those of the
// others. A member sends each value that it finds to all. They reply with their own for the index,
// which they look for if they have not passed it. outvoted.go has the consequences of a difference.
type comparisons struct {
	*core.Member
	outbox *peers.Outbox
	feed   *applyfeed.Feed
	// onSender gets each message of a member, for the program and the incarnation in it.
	onSender func(node.ID, *node.ResultChecksum)

	// replayEnd is the end of the log at the start, until checkReplay is done. Otherwise zero.
	replayEnd node.Index
	// hasHashFailed is about the last attempt.
	hasHashFailed bool
	states, skips []*ownValue
	// early are the values of other members for which this one has none yet.
	early       []peerValue
	differences []peerValue
	repeatAt    int64 // in ticks
	// agreedAt is the newest index at which a majority of the voters has agreed on a state.
	agreedAt node.Index
	request  hashRequest
	// quietUntil is the first tick for a new inquiry, and demandAt that for a leader's next demand.
	quietUntil, demandAt int64
	// reported has the problem. It is apart from that of different results, which may end sooner.
	reported core.Problems

	// applied has not changed since the tick appliedAt.
	applied   node.Index
	appliedAt int64
	// hashed is the index of the last attempt to hash, hashedAt its tick, and cost its duration.
	hashed   node.Index
	hashedAt int64
	cost     time.Duration
	// costMin is zero until the first hash in a pause.
	costMin time.Duration
}

type ownValue struct {
	node.Comparison
	answered []node.ID
	// differing are the answers with another value.
	differing []peerValue
	repeats   int
}

type peerValue struct {
	node.Comparison
	peer        node.ID
	incarnation node.Incarnation
	// isOtherProgram: the peer may encode the same state differently, so only an equal hash counts.
	isOtherProgram bool
}

func (c *comparisons) hashesState() bool { return c.Machine != nil && c.Machine.Hasher != nil }

func (c *comparisons) canHash() bool { return c.hashesState() && !c.hasHashFailed }

func (c *comparisons) ticksUntilDue(applied node.Index) int64 {
	return min(c.ticksUntilIdleHash(applied), c.ticksUntilRequestIsDue())
}

// ticksUntilIdleHash returns the time after which there may be a pause that is worth a hash.
func (c *comparisons) ticksUntilIdleHash(applied node.Index) int64 {
	switch {
	case !c.hashesState() || c.credit() < c.cost:
		return math.MaxInt64
	case applied != c.applied:
		return 1
	case c.isInPause():
		return math.MaxInt64
	}
	return c.appliedAt + c.Ticks(pauseMin) - c.Clock
}

func (c *comparisons) isInPause() bool {
	return c.Clock-c.appliedAt >= c.Ticks(pauseMin)
}

// tick requests a hash in a pause, and repeats values. The first hash after a start is free.
func (c *comparisons) tick(hasCaughtUp bool) {
	now := c.Node.Status()
	if now.Applied != c.applied {
		c.applied, c.appliedAt = now.Applied, c.Clock
	}
	isOverdue := c.Clock-c.hashedAt >= c.Ticks(pauseWaitMax) ||
		c.hasPassedReplay() && c.costMin == 0
	if c.hashesState() && hasCaughtUp && c.applied > c.hashed && (c.isInPause() || isOverdue) &&
		len(now.Configuration.Members) > 1 && c.credit() >= c.cost {
		c.hashed, c.hashedAt, c.costMin = c.applied, c.Clock, hashCostMin
		c.feed.Work().Add(&apply.Compare{Subject: node.SubjectState, Index: c.applied})
	}
	c.checkReplay()
	c.advanceRequest()
	if c.Clock >= c.repeatAt {
		c.repeatAt = c.Clock + c.Ticks(repeatInterval)
		c.repeat()
	}
}

// hasPassedReplay reports whether a restarted member applies new entries, and has yet to compare.
func (c *comparisons) hasPassedReplay() bool { return c.replayEnd > 1 && c.applied > c.replayEnd }

// checkReplay has all members compare their states soon after a restart, if that is cheap. A replay
// may give another state, which has to show before a script restarts the next member. In a busy
// group, the first hash cannot show it, because the others have passed its index.
func (c *comparisons) checkReplay() {
	if !c.hasPassedReplay() || len(c.states) == 0 || c.applied <= c.states[0].Index {
		return
	}
	c.replayEnd = 0
	if c.cost <= hashCostMin {
		c.requestHashes(c.states[0].Index)
	}
}

// repeat sends the values that lack an answer, and looks at the differences again.
func (c *comparisons) repeat() {
	if n := len(c.states); n > 0 && c.states[n-1].repeats < stateRepeatsMax {
		c.states[n-1].repeats++
		c.broadcast(c.states[n-1])
	}
	for _, own := range c.skips {
		if slices.Contains(c.feed.Skips(), own.Index) {
			c.broadcast(own)
		}
	}
	c.resolve(func(d peerValue) bool { return !c.isMember(d.peer, d.incarnation) })
	c.reviewVerdict()
	for _, d := range c.differences { // a member that has restarted without Skip sends no value
		if own := c.find(d.Comparison); own != nil && d.Subject == node.SubjectSkipped {
			c.send(d.peer, own.Comparison)
		}
	}
}

func (c *comparisons) credit() time.Duration {
	return time.Duration(c.applied-c.hashed)*pauseHashCostPerEntry +
		time.Duration(c.Clock-c.hashedAt)*c.Config.TickInterval/pauseHashTimeDivisor
}

// onFound records a value of this member, and sends it to the others.
func (c *comparisons) onFound(m *apply.Found) {
	if m.Subject == node.SubjectState {
		c.hashed, c.hashedAt, c.cost = max(c.hashed, m.Index), c.Clock, max(m.Cost, c.costMin)
		c.hasHashFailed = m.Err != nil
	}
	if panicked, ok := errors.AsType[*apply.MachinePanic](m.Err); ok {
		c.Logger.Error("hashing the state panicked", "error", m.Err, "stack", panicked.Stack)
	}
	own := new(ownValue)
	own.Subject, own.Index, own.Value = m.Subject, m.Index, m.Value
	if m.Err != nil {
		c.reviewVerdict()
		return
	}
	if c.find(own.Comparison) != nil {
		return
	}
	if m.Subject == node.SubjectState {
		c.states = appendBounded(c.states, own, valuesMax)
	} else {
		c.skips = appendBounded(c.skips, own, apply.SkipMax)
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

// OnPeer handles the message of another member.
func (c *comparisons) onPeer(from node.ID, m *node.ResultChecksum) {
	if m.Group != c.Node.Configuration().Group || !c.isMember(from, m.Incarnation) {
		return
	}
	c.onSender(from, m)
	v := peerValue{Comparison: m.Comparison, peer: from, incarnation: m.Incarnation}
	v.isOtherProgram = v.Subject == node.SubjectState && m.Program != c.program()
	switch own := c.find(v.Comparison); {
	case v.Subject == node.SubjectHashRequest && v.Index == 0:
		c.demandHashes()
	case v.Subject == node.SubjectHashRequest:
		c.hashOnDemand(v.Index)
	case v.Subject == node.SubjectOutvoted: // only release 0.6 sends it
	case v.isOtherProgram && !c.IsOutvoted.Load():
		c.resolve(func(d peerValue) bool { return d.peer == from && d.Subject == v.Subject })
	case own != nil:
		c.compare(own, v)
	default:
		c.early = appendBounded(c.early, v, valuesMax)
		c.feed.Work().Add(&apply.Compare{Subject: v.Subject, Index: v.Index})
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

// record records the answer of a peer. It replaces one from before a restart of that peer.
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

// report updates the problem. It names no peer if a majority has another state, and otherwise
// the first peer that differs.
func (c *comparisons) report() {
	switch {
	case c.IsOutvoted.Load():
		c.reported.Report(raftpb.Problem_DIVERGED, 0, "%s", c.describeVerdict())
	case len(c.differences) == 0:
		c.reported.Resolve(raftpb.Problem_DIVERGED)
	default:
		d := c.differences[0]
		c.reported.Report(raftpb.Problem_DIVERGED, uint64(d.peer), "%s", d.difference())
	}
}

// difference describes a value that differs from this member's.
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
	c.outbox.Send(&node.PeerEnvelope{To: to, Checksum: m})
}

// program identifies the executable together with the version of its machine.
func (c *comparisons) program() uint32 { return program() + c.Config.Version }

func (c *comparisons) isMember(id node.ID, incarnation node.Incarnation) bool {
	m, ok := c.Node.Configuration().Member(id)
	return ok && (m.Incarnation == 0 || m.Incarnation == incarnation)
}

// appendBounded appends an element, and drops the oldest one beyond a limit.
func appendBounded[T any](list []T, element T, limit int) []T {
	if len(list) == limit {
		list = slices.Delete(list, 0, 1)
	}
	return append(list, element)
}
