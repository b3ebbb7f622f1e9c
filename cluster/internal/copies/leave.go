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

// Leave has the copies of this process move, while other sites can take them. It returns the number
// of those that remain, when no copy of the cluster has moved for the time of Patience. If a
// partition would lose its majority, it waits for ReplaceAfter instead. It also reports whether the
// copies simply have nowhere to go, as in a cluster of three. It is called once.
func (p *Process) Leave(ctx context.Context) (remaining int, lacksSites bool) {
	close(p.leaving)
	former, lastMove := p.Cluster.View(), time.Now()
	for ; ctx.Err() == nil && p.countMembers() > 0; wait(ctx, busyPause, nil, nil) {
		v, patience := p.Cluster.View(), p.Patience+idlePause
		if !slices.EqualFunc(v.Partitions, former.Partitions, haveSameVoters) {
			former, lastMove = v, time.Now()
		}
		// Two other sites are enough for a majority, if they take the place of one that is away.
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

// isNeededIn returns a test for the partitions that work, and whose voters that stay are no
// majority.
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

// canLeave reports whether three other sites can take the copies, or the only other one has them.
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

// Stop closes the members, each when the running turns of its partition are committed. It is called
// once, and Run has its errors.
func (p *Process) Stop() {
	close(p.stopping)
	<-p.stopped
}

// close closes the member. Until ctx ends, it first lets the running turns commit.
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

// hasLeavingLeader reports whether a member follows a process that stops, too. That one needs a
// majority for its last turns.
func (k *keeper) hasLeavingLeader(ctx context.Context, m *raftactor.Member) bool {
	status, _ := m.Status(ctx)
	for _, other := range status.GetMembers() {
		if other.Id == status.Leader && other.Id != status.Id {
			return k.Cluster.View().site(other.Address).IsLeaving
		}
	}
	return false
}
