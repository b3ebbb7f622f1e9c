package founding

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/internal/observe/raftstatus"
)

const (
	// conflictTime is how long a process that has yielded its lease to a rival cluster reports the
	// conflict, before it joins that cluster.
	conflictTime = 10 * time.Second
	// strandedTimeouts is the number of election timeouts after which a member stops waiting for a
	// leader.
	strandedTimeouts = 6
)

// A Decision is what a [Chooser] concludes from the answers of one round: whether the process
// may ask for a lease, which problem to report, and whether to replace its member.
type Decision struct {
	AllowsLease bool
	Problem     string
	// isObsolete is true if the member must discard its data and start again. If join is set, it
	// joins the cluster at that address.
	isObsolete bool
	join       string
}

// since returns the instant since which a condition has held, or zero if it does not hold. former
// is the previous result.
func since(former clock.Instant, holds bool) clock.Instant {
	if !holds {
		return 0
	}
	return cmp.Or(former, clock.Now())
}

func (c *Chooser) decide(a answers) Decision {
	rival := slices.IndexFunc(a.all, a.isRival)
	c.ledSince, c.rivalSince = since(c.ledSince, hasLeader(a.own)), since(c.rivalSince, rival >= 0)
	if precedent := c.precedentIn(a); precedent != nil {
		return c.yield(a, precedent)
	}
	c.yieldedSince = 0
	due, patience := c.strand(a)
	if c.strandedSince = since(c.strandedSince, patience > 0); patience > 0 {
		if clock.Now()-c.strandedSince < patience {
			return Decision{}
		}
		return due
	}
	d := Decision{
		AllowsLease: c.ledSince != 0 && clock.Now()-c.ledSince >= c.Timeout &&
			clock.Now() >= c.yieldsUntil,
	}
	if rival >= 0 {
		// The rival may have lost its quorum just now, so wait until its leases have expired.
		d.AllowsLease = d.AllowsLease && clock.Now()-c.rivalSince > c.LeaseDuration
		d.Problem = fmt.Sprintf("a process of another cluster of this name runs at %s: unless it "+
			"joins this one by itself, start it with a new directory, and keep the old one, "+
			"which may have durable grains or values", a.all[rival].Address)
	}
	return d
}

// precedentIn returns a member of a different founding (bootstrap of the group) to which this
// process has to yield, or nil. If that founding takes precedence while the local group has a
// leader, it keeps the precedence for as long as any of its members answers. Even a member without
// a leader counts, because it may only be partitioned from the others, which still run grains.
func (c *Chooser) precedentIn(a answers) *raft.Status {
	if precedent := a.precedent(); a.isRival(precedent) {
		if hasLeader(a.own) {
			c.superior = precedent.GroupId
		}
		return precedent
	}
	for _, other := range a.all {
		if a.isRival(other) && other.GroupId == c.superior {
			return other
		}
	}
	return nil
}

// yield stops the grains of this process at once, because a different cluster has precedence. The
// decision that it returns makes the process join that cluster, possibly after a delay.
func (c *Chooser) yield(a answers, precedent *raft.Status) Decision {
	if held := c.NewestLease(); held.IsValid() {
		held.End()
		c.yieldedSince = clock.Now()
	}
	c.yieldsUntil = clock.Now() + c.LeaseDuration
	isReporting := c.yieldedSince != 0 && clock.Now()-c.yieldedSince < conflictTime &&
		hasLeader(a.own)
	// Wait for an election in progress: with a leader, this founding might take precedence.
	isElecting := !hasLeader(a.own) && clock.Now()-c.rivalSince < c.patience()
	return Decision{
		Problem: fmt.Sprintf("another cluster of this name runs at %s, among the founders or in "+
			"Join: this process runs no grains, and is about to join it", precedent.Address),
		isObsolete: !isReporting && !isElecting, join: precedent.Address,
	}
}

// patience is the time after which an election counts as failed.
func (c *Chooser) patience() time.Duration {
	return strandedTimeouts * c.ElectionTimeout
}

// strand decides what to do if the member keeps waiting for a leader in vain. It returns the
// decision that then applies, and how long to wait before applying it. patience is zero if the
// member has a leader, or should keep waiting.
func (c *Chooser) strand(a answers) (due Decision, patience time.Duration) {
	if contact := a.withoutThisMember(); contact != nil {
		return Decision{isObsolete: true, join: contact.Address}, c.patience()
	}
	if slices.ContainsFunc(a.all, hasLeader) {
		return Decision{}, 0
	}
	if a.own.GroupId == 0 {
		// A founder that has been contacted by a group no longer bootstraps one. That group may be
		// gone by now, so the founder has to start again.
		if c.IsFounder && raftstatus.Has(a.own, raft.Problem_INCARNATION_REJECTED) {
			return Decision{isObsolete: true}, c.patience()
		}
		return Decision{}, 0
	}
	// Wait for at least one lease, because a partitioned process may still hold one.
	patience = max(c.patience(), c.LeaseDuration)
	switch prospect := a.prospect(); {
	case prospect == lost:
		return Decision{isObsolete: true}, patience
	case prospect == waiting && c.IsFounder:
		return c.strandFounder(a.rollCall(c.Founders), patience)
	}
	return Decision{}, 0
}

// strandFounder is strand for a founder whose group has no quorum because voters do not answer.
// Those voters may only be partitioned, and may still run grains. The founders therefore abandon
// the group only if all of them were restarted deliberately, and not if all of them have crashed.
func (c *Chooser) strandFounder(
	founders rollCall, patience time.Duration,
) (Decision, time.Duration) {
	switch {
	case !founders.areAllUp && c.strandedSince == 0:
		return Decision{}, 0
	case !founders.areAllUp: // a founder may be replacing its member right now
		return Decision{}, patience
	case founders.isOwnTurn && c.NewestLease() == nil &&
		(c.HasStoppedInOrder || founders.isAnyEmpty):
		return Decision{isObsolete: true}, patience
	}
	return Decision{Problem: "all founders run, but they are not a quorum of the voters: " +
		"start the others; if those are gone for good, shut the founders down and start them " +
		"again, so that they bootstrap the cluster anew"}, c.patience()
}
