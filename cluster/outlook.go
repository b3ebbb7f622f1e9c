package raftcluster

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/engine/raftstatus"
)

const (
	// conflictTime is that for which two clusters that have both run grains report it.
	conflictTime = 10 * time.Second
	// strandedTimeouts is the number of election timeouts for which a member waits for its group.
	strandedTimeouts = 6
)

// An outlook is what a survey means for this process.
type outlook struct {
	allowsLease, isLeader bool
	problem               string
	// isObsolete: the member is to discard its data and begin again, with join if that is set.
	isObsolete bool
	join       string
}

// since returns the instant from which on a condition has held, or zero.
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
		// It may just have lost its majority, and still have leases.
		o.allowsLease = o.allowsLease && now()-l.rivalSince > l.provider.options.Lease
		o.problem = fmt.Sprintf("a process of another cluster of this name runs at %s: unless it "+
			"joins this one by itself, start it with a new directory, and keep the old one, "+
			"which may have durable grains or values", s.all[rival].Address)
	}
	return o
}

// precedentIn returns a member of another founding to which this process has to yield, or nil.
// Once a founding has had precedence over this working one, it keeps that as long as it answers. A
// member of it that knows no leader may only be cut off from the others, which run grains.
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

// yield stops the grains of this process at once, and then joins the other cluster.
func (l *lookout) yield(s survey, precedent *raft.Status) outlook {
	if held := l.provider.host.newestLease(); held.isValid() {
		held.end()
		l.yieldedSince = now()
	}
	l.yieldsUntil = now() + l.provider.options.Lease
	isReporting := l.yieldedSince != 0 && now()-l.yieldedSince < conflictTime && hasLeader(s.own)
	// With a leader, this founding might have precedence.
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

// strand returns what follows if the member waits for a leader in vain, and after which time. That
// is zero if it has a leader, or should wait for one.
func (l *lookout) strand(s survey) (due outlook, patience time.Duration) {
	if contact := s.withoutThisMember(); contact != nil {
		return outlook{isObsolete: true, join: contact.Address}, l.patience()
	}
	if slices.ContainsFunc(s.all, hasLeader) {
		return outlook{}, 0
	}
	if s.own.GroupId == 0 {
		// After a contact with a group, a founder founds none. But that group may have gone.
		if l.isFounder && raftstatus.Has(s.own, raft.Problem_INCARNATION_REJECTED) {
			return outlook{isObsolete: true}, l.patience()
		}
		return outlook{}, 0
	}
	patience = max(l.patience(), l.provider.options.Lease) // a process that is cut off may have one
	switch prospect := s.prospect(); {
	case prospect == lost:
		return outlook{isObsolete: true}, patience
	case prospect == waiting && l.isFounder:
		return l.strandFounder(s.rollCall(l.founders), patience)
	}
	return outlook{}, 0
}

// strandFounder is strand for a group whose other voters may be cut off and at work. Founders give
// it up only if somebody has restarted them all, and not after a crash of all.
func (l *lookout) strandFounder(
	founders rollCall, patience time.Duration,
) (outlook, time.Duration) {
	switch {
	case !founders.areAllUp && l.strandedSince == 0:
		return outlook{}, 0
	case !founders.areAllUp: // one may just be beginning again
		return outlook{}, patience
	case founders.isOwnTurn && l.provider.host.newestLease() == nil &&
		(l.hasStoppedInOrder || founders.isAnyEmpty):
		return outlook{isObsolete: true}, patience
	}
	return outlook{problem: "all founders run, but they are not a quorum of the voters: " +
		"start the others; if those are gone for good, shut the founders down and start them " +
		"again, so that they bootstrap the cluster anew"}, l.patience()
}
