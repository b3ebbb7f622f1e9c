package raftcluster

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	raft "example.com/raftactor/actor"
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

// An outlook contains the decisions that the lookout has drawn from a survey: whether the process
// may ask for a lease, which problem to report, and whether to replace its member.
type outlook struct {
	allowsLease, isLeader bool
	problem               string
	// isObsolete is true if the member must discard its data and start again. If join is set, it
	// joins the cluster at that address.
	isObsolete bool
	join       string
}

// since returns the instant since which a condition has held, or zero if it does not hold. former
// is the previous result.
func since(former instant, holds bool) instant {
	if !holds {
		return 0
	}
	return cmp.Or(former, now())
}

func (l *lookout) judge(s survey) outlook {
	rival := slices.IndexFunc(s.all, s.isRival)
	l.ledSince, l.rivalSince = since(l.ledSince, hasLeader(s.own)), since(l.rivalSince, rival >= 0)
	if precedent := l.precedentIn(s); precedent != nil {
		return l.yield(s, precedent)
	}
	l.yieldedSince = 0
	due, patience := l.strand(s)
	if l.strandedSince = since(l.strandedSince, patience > 0); patience > 0 {
		if now()-l.strandedSince < patience {
			return outlook{}
		}
		return due
	}
	o := outlook{
		allowsLease: l.ledSince != 0 && now()-l.ledSince >= l.timeout && now() >= l.yieldsUntil,
		isLeader:    s.own.Role == raft.Status_LEADER,
	}
	if rival >= 0 {
		// The rival may have lost its quorum just now, so wait until its leases have expired.
		o.allowsLease = o.allowsLease && now()-l.rivalSince > l.provider.options.Lease
		o.problem = fmt.Sprintf("a process of another cluster of this name runs at %s: unless it "+
			"joins this one by itself, start it with a new directory, and keep the old one, "+
			"which may have durable grains or values", s.all[rival].Address)
	}
	return o
}

// precedentIn returns a member of a different founding (bootstrap of the group) to which this
// process has to yield, or nil. If that founding takes precedence while the local group has a
// leader, it keeps the precedence for as long as any of its members answers. Even a member without
// a leader counts, because it may only be partitioned from the others, which still run grains.
func (l *lookout) precedentIn(s survey) *raft.Status {
	if precedent := s.precedent(); s.isRival(precedent) {
		if hasLeader(s.own) {
			l.superior = precedent.GroupId
		}
		return precedent
	}
	for _, other := range s.all {
		if s.isRival(other) && other.GroupId == l.superior {
			return other
		}
	}
	return nil
}

// yield stops the grains of this process at once, because a different cluster has precedence. The
// outlook that it returns makes the process join that cluster, possibly after a delay.
func (l *lookout) yield(s survey, precedent *raft.Status) outlook {
	if held := l.provider.host.newestLease(); held.isValid() {
		held.end()
		l.yieldedSince = now()
	}
	l.yieldsUntil = now() + l.provider.options.Lease
	isReporting := l.yieldedSince != 0 && now()-l.yieldedSince < conflictTime && hasLeader(s.own)
	// Wait for an election in progress: with a leader, this founding might take precedence.
	isElecting := !hasLeader(s.own) && now()-l.rivalSince < l.patience()
	return outlook{
		problem: fmt.Sprintf("another cluster of this name runs at %s, among the founders or in "+
			"Join: this process runs no grains, and is about to join it", precedent.Address),
		isObsolete: !isReporting && !isElecting, join: precedent.Address,
	}
}

// patience is the time after which an election counts as failed.
func (l *lookout) patience() time.Duration {
	return strandedTimeouts * l.provider.options.electionTimeout()
}

// strand decides what to do if the member keeps waiting for a leader in vain. It returns the
// outlook that then applies, and how long to wait before applying it. patience is zero if the
// member has a leader, or should keep waiting.
func (l *lookout) strand(s survey) (due outlook, patience time.Duration) {
	if contact := s.withoutThisMember(); contact != nil {
		return outlook{isObsolete: true, join: contact.Address}, l.patience()
	}
	if slices.ContainsFunc(s.all, hasLeader) {
		return outlook{}, 0
	}
	if s.own.GroupId == 0 {
		// A founder that has been contacted by a group no longer bootstraps one. That group may be
		// gone by now, so the founder has to start again.
		if l.isFounder && raftstatus.Has(s.own, raft.Problem_INCARNATION_REJECTED) {
			return outlook{isObsolete: true}, l.patience()
		}
		return outlook{}, 0
	}
	// Wait for at least one lease, because a partitioned process may still hold one.
	patience = max(l.patience(), l.provider.options.Lease)
	switch prospect := s.prospect(); {
	case prospect == lost:
		return outlook{isObsolete: true}, patience
	case prospect == waiting && l.isFounder:
		return l.strandFounder(s.rollCall(l.founders), patience)
	}
	return outlook{}, 0
}

// strandFounder is strand for a founder whose group has no quorum because voters do not answer.
// Those voters may only be partitioned, and may still run grains. The founders therefore abandon
// the group only if all of them were restarted deliberately, and not if all of them have crashed.
func (l *lookout) strandFounder(
	founders rollCall, patience time.Duration,
) (outlook, time.Duration) {
	switch {
	case !founders.areAllUp && l.strandedSince == 0:
		return outlook{}, 0
	case !founders.areAllUp: // a founder may be replacing its member right now
		return outlook{}, patience
	case founders.isOwnTurn && l.provider.host.newestLease() == nil &&
		(l.hasStoppedInOrder || founders.isAnyEmpty):
		return outlook{isObsolete: true}, patience
	}
	return outlook{problem: "all founders run, but they are not a quorum of the voters: " +
		"start the others; if those are gone for good, shut the founders down and start them " +
		"again, so that they bootstrap the cluster anew"}, l.patience()
}
