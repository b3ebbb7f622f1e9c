package copies

import (
	"context"
	"slices"
	"time"

	"example.com/raftactor"
)

func (m *Manager) isLeaving() bool {
	select {
	case <-m.leaving:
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
func (m *Manager) Leave(ctx context.Context) (remaining int, lacksSites bool) {
	close(m.leaving)
	former, lastMove := m.Cluster.View(), time.Now()
	transfers := newTransferWatch(m)
	defer transfers.close()
	for ; ctx.Err() == nil && m.countMembers() > 0; wait(ctx, busyPause, nil, nil) {
		v, patience := m.Cluster.View(), m.Patience+idlePause
		if !slices.EqualFunc(v.Partitions, former.Partitions, haveSameVoters) {
			former, lastMove = v, time.Now()
		}
		if m.Service.StatesOnDisk && time.Since(lastMove) > idlePause &&
			transfers.haveAdvanced(ctx) {
			lastMove = time.Now()
		}
		// Two other sites cannot take all three copies. But they are enough for a quorum if one of them
		// replaces a voter that is down, so the wait is still useful.
		isNeeded := m.Cluster.HasLease() && (m.canLeave(v) || v.countTakers(m.Site.Address) == 2) &&
			slices.ContainsFunc(v.Partitions, m.isNeededIn(v))
		if isNeeded {
			patience = max(patience, m.ReplaceAfter)
		}
		lacksSites = !isNeeded && !m.canLeave(v)
		if lacksSites || time.Since(lastMove) > patience {
			break
		}
	}
	return m.countMembers(), lacksSites
}

func haveSameVoters(a, b Partition) bool { return slices.Equal(a.Voters, b.Voters) }

// isNeededIn returns a function that reports whether a working partition would lose its quorum
// without this process.
func (m *Manager) isNeededIn(v View) func(Partition) bool {
	return func(partition Partition) bool {
		staying := 0
		for _, voter := range without(partition.Voters, m.Site.Address) {
			if v.stays(voter) {
				staying++
			}
		}
		return v.IsLed(partition) && slices.Contains(partition.Voters, m.Site.Address) &&
			2*staying <= len(partition.Voters)
	}
}

// canLeave reports whether this process's copies can move away: three other sites can take them, or
// there is one other site and no partition has more than two voters.
func (m *Manager) canLeave(v View) bool {
	others := v.countTakers(m.Site.Address)
	hasThirdVoter := func(partition Partition) bool { return len(partition.Voters) > 2 }
	return others >= wanted || others == 1 && !slices.ContainsFunc(v.Partitions, hasThirdVoter)
}

func (m *Manager) countMembers() (count int) {
	for _, r := range m.replicas {
		if r.member.Load() != nil {
			count++
		}
	}
	return count
}

// Stop closes the members, each as soon as the running turns of its partition are committed. Call
// it only once. Run returns the errors.
func (m *Manager) Stop() {
	close(m.stopping)
	<-m.stopped
}

// close closes the member. It first lets the running turns commit, unless ctx ends.
func (r *replicaManager) close(ctx context.Context) error {
	m := r.member.Load()
	if m == nil {
		return nil
	}
	r.Service.Stop(ctx, r.partition)
	ctx, cancel := context.WithTimeout(ctx, r.Patience)
	defer cancel()
	for ctx.Err() == nil && r.hasLeavingLeader(ctx, m) {
		wait(ctx, busyPause, nil, nil)
	}
	r.member.Store(nil)
	return m.Close(context.Background())
}

// hasLeavingLeader reports whether a member's leader is in a process that is also stopping. That
// leader needs a quorum to commit its last turns.
func (r *replicaManager) hasLeavingLeader(ctx context.Context, m *raftactor.Member) bool {
	status, _ := m.Status(ctx)
	for _, other := range status.GetMembers() {
		if other.Id == status.Leader && other.Id != status.Id {
			return r.Cluster.View().site(other.Address).IsLeaving
		}
	}
	return false
}
