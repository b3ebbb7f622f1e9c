package copies

import (
	"context"
	"slices"
	"time"

	"example.com/raftactor"
)

func (p *Process) isLeaving() bool {
	select {
	case <-p.leaving:
		return true
	default:
		return false
	}
}

// Leave moves the copies of this process away, for as long as other sites can take them, and
// returns the number of copies that remain. It gives up when no copy in the cluster has moved for
// the duration of Patience. With StatesOnDisk, a transfer that advances counts as a move. If
// stopping would cost a partition its quorum, it waits for ReplaceAfter instead. lacksSites is true
// if the copies simply have nowhere to go, as in a cluster of three. Call Leave only once.
func (p *Process) Leave(ctx context.Context) (remaining int, lacksSites bool) {
	close(p.leaving)
	former, lastMove := p.Cluster.View(), time.Now()
	transfers := newTransferWatch(p)
	defer transfers.close()
	for ; ctx.Err() == nil && p.countMembers() > 0; wait(ctx, busyPause, nil, nil) {
		v, patience := p.Cluster.View(), p.Patience+idlePause
		if !slices.EqualFunc(v.Partitions, former.Partitions, haveSameVoters) {
			former, lastMove = v, time.Now()
		}
		if p.Service.StatesOnDisk && time.Since(lastMove) > idlePause &&
			transfers.haveAdvanced(ctx) {
			lastMove = time.Now()
		}
		// Two other sites cannot take all three copies. But they are enough for a quorum if one of them
		// replaces a voter that is down, so the wait is still useful.
		isNeeded := p.Cluster.HasLease() && (p.canLeave(v) || v.countTakers(p.Site.Address) == 2) &&
			slices.ContainsFunc(v.Partitions, p.isNeededIn(v))
		if isNeeded {
			patience = max(patience, p.ReplaceAfter)
		}
		lacksSites = !isNeeded && !p.canLeave(v)
		if lacksSites || time.Since(lastMove) > patience {
			break
		}
	}
	return p.countMembers(), lacksSites
}

func haveSameVoters(a, b Partition) bool { return slices.Equal(a.Voters, b.Voters) }

// isNeededIn returns a function that reports whether a working partition would lose its quorum
// without this process.
func (p *Process) isNeededIn(v View) func(Partition) bool {
	return func(partition Partition) bool {
		staying := 0
		for _, voter := range without(partition.Voters, p.Site.Address) {
			if v.stays(voter) {
				staying++
			}
		}
		return v.IsLed(partition) && slices.Contains(partition.Voters, p.Site.Address) &&
			2*staying <= len(partition.Voters)
	}
}

// canLeave reports whether this process's copies can move away: three other sites can take them, or
// there is one other site and no partition has more than two voters.
func (p *Process) canLeave(v View) bool {
	others := v.countTakers(p.Site.Address)
	hasThirdVoter := func(partition Partition) bool { return len(partition.Voters) > 2 }
	return others >= wanted || others == 1 && !slices.ContainsFunc(v.Partitions, hasThirdVoter)
}

func (p *Process) countMembers() (count int) {
	for _, k := range p.keepers {
		if k.member.Load() != nil {
			count++
		}
	}
	return count
}

// Stop closes the members, each as soon as the running turns of its partition are committed. Call
// it only once. Run returns the errors.
func (p *Process) Stop() {
	close(p.stopping)
	<-p.stopped
}

// close closes the member. It first lets the running turns commit, unless ctx ends.
func (k *keeper) close(ctx context.Context) error {
	m := k.member.Load()
	if m == nil {
		return nil
	}
	k.Service.Stop(ctx, k.partition)
	ctx, cancel := context.WithTimeout(ctx, k.Patience)
	defer cancel()
	for ctx.Err() == nil && k.hasLeavingLeader(ctx, m) {
		wait(ctx, busyPause, nil, nil)
	}
	k.member.Store(nil)
	return m.Close(context.Background())
}

// hasLeavingLeader reports whether a member's leader is in a process that is also stopping. That
// leader needs a quorum to commit its last turns.
func (k *keeper) hasLeavingLeader(ctx context.Context, m *raftactor.Member) bool {
	status, _ := m.Status(ctx)
	for _, other := range status.GetMembers() {
		if other.Id == status.Leader && other.Id != status.Id {
			return k.Cluster.View().site(other.Address).IsLeaving
		}
	}
	return false
}
