package copies

import (
	"cmp"
	"context"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
)

// A transferWatch notices whether new copies of a process's partitions are receiving data. Only the
// leader of a partition knows that. One goroutine uses the watch.
type transferWatch struct {
	manager *Manager
	client  *raft.Client
	// smallest contains, for each partition, the smallest gap that was seen up to askedAt.
	smallest []gap
	askedAt  time.Time
}

// A gap is the amount of data that the new copies of a partition still lack. Only a new minimum
// counts as progress, because a copy on a slow link may receive data forever, and never catch up.
type gap struct{ snapshotBytes, entries uint64 }

// shrinkTo lowers each field of g to its value in now, and reports whether either has decreased. It
// ignores a zero in now, because the transfer may not have begun.
func (g *gap) shrinkTo(now gap) bool {
	former := *g
	g.snapshotBytes = min(g.snapshotBytes, cmp.Or(now.snapshotBytes, math.MaxUint64))
	g.entries = min(g.entries, cmp.Or(now.entries, math.MaxUint64))
	return *g != former
}

func newTransferWatch(m *Manager) *transferWatch {
	return &transferWatch{
		manager: m, client: raft.NewClient(m.System),
		smallest: slices.Repeat([]gap{{math.MaxUint64, math.MaxUint64}}, len(m.replicas)),
	}
}

func (w *transferWatch) close() { w.client.Close() }

// haveAdvanced reports whether a copy has come closer to its leader since the last call. It asks
// the leaders at most once in each idlePause.
func (w *transferWatch) haveAdvanced(ctx context.Context) bool {
	if time.Since(w.askedAt) < idlePause {
		return false
	}
	w.askedAt = time.Now()
	ctx, cancel := context.WithTimeout(ctx, idlePause)
	defer cancel()
	var hasAdvanced atomic.Bool
	var asking sync.WaitGroup
	for _, r := range w.manager.replicas {
		asking.Go(func() {
			if w.smallest[r.partition].shrinkTo(gapIn(w.leaderStatus(ctx, r))) {
				hasAdvanced.Store(true)
			}
		})
	}
	asking.Wait()
	return hasAdvanced.Load()
}

// leaderStatus returns nil if the process has no copy of the partition, or if no leader answers.
func (w *transferWatch) leaderStatus(ctx context.Context, r *replicaManager) *raft.Status {
	m := r.member.Load()
	if m == nil {
		return nil
	}
	status, _ := m.Status(ctx)
	for _, other := range status.GetMembers() {
		if other.Id == status.Leader && other.Id != status.Id {
			status, _ = w.client.Status(ctx, actor.NewPID(other.Address, raft.Name(r.group, 0)))
			break
		}
	}
	return status
}

func gapIn(leader *raft.Status) (g gap) {
	for _, transfer := range leader.GetTransfers() {
		g.snapshotBytes += uint64(transfer.TotalBytes - transfer.ReceivedBytes)
	}
	for _, m := range leader.GetMembers() {
		if !m.Voter {
			g.entries += m.Lag
		}
	}
	return g
}
