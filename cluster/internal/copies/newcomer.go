package copies

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/observe/raftstatus"
)

// A process that starts with an empty directory may be replacing a process whose directory is gone.
// The deployment discards the next directory as soon as this process is ready. A new process
// therefore does not wait for ReplaceAfter, but marks the sites that are down as leaving. It
// becomes ready only when each partition has all of its copies in running processes that are not
// leaving.
//
// The catalog alone cannot prove that all copies are running, because a process that has just been
// killed still has its lease. So the new process also asks each voter for its status.

// arrivalPause is the time between two checks of whether a new process is ready.
const arrivalPause = 200 * time.Millisecond

var errNoView = errors.New("the partitions of durable grains are not known yet")

// An arrival tracks a process that has started with an empty directory, until it is ready.
type arrival struct {
	*Manager
	client *raft.Client
	// replaced maps the address of each site that was marked as leaving to its actor system. A site
	// that is still running removes the mark, and is then not marked again.
	replaced map[string]string
	// isComplete contains the partitions that have had all their copies at some time since this
	// process started.
	isComplete map[int]bool
}

// arrive runs until the process is ready, or ctx ends.
func (m *Manager) arrive(ctx context.Context) {
	a := &arrival{m, raft.NewClient(m.System), map[string]string{}, map[int]bool{}}
	defer a.client.Close()
	for ; ctx.Err() == nil; wait(ctx, arrivalPause, nil, nil) {
		v := m.Cluster.View()
		switch {
		case !v.Running[m.Site.System], len(v.Partitions) == 0 && v.hasSeenData():
			m.lack.Store(&errNoView)
		case len(v.Partitions) == 0: // not bootstrapped yet: let the deployment continue
			m.lack.Store(nil)
		default:
			a.replaceAbsent(ctx, v)
			err := a.checkPartitions(ctx, v)
			if err == nil {
				m.Cluster.RecordArrival()
				m.lack.Store(nil)
				return
			}
			m.lack.Store(&err)
		}
	}
}

// replaceAbsent marks the holders that are not running as leaving.
func (a *arrival) replaceAbsent(ctx context.Context, v View) {
	for _, partition := range v.Partitions {
		for _, address := range partition.Holders {
			site := v.site(address)
			system, isMarked := a.replaced[address]
			if v.Running[site.System] || site.IsLeaving || address == a.Site.Address ||
				isMarked && system == site.System || !v.stays(a.Site.Address) {
				continue
			}
			site.Address, site.IsLeaving = address, true
			if a.propose(ctx, Change{Site: &site}) != nil {
				return
			}
			a.replaced[address] = site.System
		}
	}
}

// checkPartitions returns an error if a partition is not yet ready to lose another process.
func (a *arrival) checkPartitions(ctx context.Context, v View) error {
	if v.site(a.Site.Address).System != a.Site.System {
		return errNoView
	}
	needed := min(wanted, max(len(a.Founders), v.countTakers("")))
	for k, partition := range v.Partitions {
		if a.isComplete[k] {
			continue
		}
		if err := a.checkPartition(ctx, v, k, needed); err != nil {
			return fmt.Errorf("partition %d of the durable grains, whose replicas are at %v, %w",
				k, partition.Voters, err)
		}
		a.isComplete[k] = true
	}
	return nil
}

func (a *arrival) checkPartition(ctx context.Context, v View, k, needed int) error {
	partition := v.Partitions[k]
	switch away := slices.IndexFunc(partition.Voters, func(s string) bool { return !v.stays(s) }); {
	case !v.IsLed(partition):
		return errors.New("has no leader")
	case away >= 0:
		return fmt.Errorf("has yet to replace the replica at %s", partition.Voters[away])
	case len(partition.Voters) < needed:
		return fmt.Errorf("needs %d replicas", needed)
	}
	ctx, cancel := context.WithTimeout(ctx, idlePause)
	defer cancel()
	member := raft.Name(GroupName(a.Name, k, len(v.Partitions)), 0)
	for _, address := range partition.Voters {
		status, err := a.client.Status(ctx, actor.NewPID(address, member))
		if err != nil || !raftstatus.IsReady(status) || status.GroupId != partition.GroupID ||
			!slices.Equal(votersIn(status), partition.Voters) {
			return fmt.Errorf("waits for the replica at %s", address)
		}
	}
	return nil
}
