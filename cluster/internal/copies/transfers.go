package copies

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/engine/raftstatus"
)

// A transferWatch notices whether new copies of a process's partitions are receiving data. Only the
// leader of a partition knows that. One goroutine uses the watch.
type transferWatch struct {
	process *Process
	client  *raft.Client
	// seen has the progress of each partition at askedAt.
	seen    []progress
	askedAt time.Time
}

// progress changes while a new copy receives a snapshot, or catches up with the log.
type progress struct {
	snapshotBytes int64
	entries       uint64
}

func newTransferWatch(p *Process) *transferWatch {
	return &transferWatch{
		process: p, client: raft.NewClient(p.System), seen: make([]progress, len(p.keepers)),
	}
}

func (w *transferWatch) close() { w.client.Close() }

// haveAdvanced reports whether a copy has received data since the last call. It asks the leaders at
// most once in each idlePause.
func (w *transferWatch) haveAdvanced(ctx context.Context) bool {
	if time.Since(w.askedAt) < idlePause {
		return false
	}
	w.askedAt = time.Now()
	ctx, cancel := context.WithTimeout(ctx, idlePause)
	defer cancel()
	var hasAdvanced atomic.Bool
	var asking sync.WaitGroup
	for _, k := range w.process.keepers {
		asking.Go(func() {
			if now := progressIn(w.leaderStatus(ctx, k)); now != (progress{}) {
				if now != w.seen[k.partition] {
					hasAdvanced.Store(true)
				}
				w.seen[k.partition] = now
			}
		})
	}
	asking.Wait()
	return hasAdvanced.Load()
}

// leaderStatus returns nil if the process has no copy of the partition, or if no leader answers.
func (w *transferWatch) leaderStatus(ctx context.Context, k *keeper) *raft.Status {
	m := k.member.Load()
	if m == nil {
		return nil
	}
	status, _ := m.Status(ctx)
	for _, other := range status.GetMembers() {
		if other.Id == status.Leader && other.Id != status.Id {
			status, _ = w.client.Status(ctx, actor.NewPID(other.Address, raft.Name(k.group, 0)))
			break
		}
	}
	return status
}

// progressIn ignores a learner that is up to date, because its log grows with each command.
func progressIn(leader *raft.Status) (p progress) {
	for _, transfer := range leader.GetTransfers() {
		p.snapshotBytes += transfer.ReceivedBytes
	}
	for _, m := range leader.GetMembers() {
		if !m.Voter && !raftstatus.IsUpToDate(leader, m) {
			p.entries += m.MatchIndex
		}
	}
	return p
}
