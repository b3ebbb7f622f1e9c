package raftactortest

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/contract/registry"
)

// raftActors tracks the latest member of each group in one instance of a process, whether the
// program has opened or spawned it. It is safe for concurrent use.
type raftActors struct {
	system *actor.ActorSystem

	mu      sync.Mutex
	byGroup map[string]*raftActor // guarded by mu, as are their fields
}

type raftActor struct {
	hooks.RaftActor
	leads bool
	// firstIndex is the lowest index that the state machine has applied or restored, or zero.
	firstIndex uint64
	failure    error
}

func newRaftActors(system *actor.ActorSystem) *raftActors {
	return &raftActors{system: system, byGroup: map[string]*raftActor{}}
}

func (r *raftActors) OnRaftActor(a hooks.RaftActor) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.byGroup[a.Group] = &raftActor{RaftActor: a}
}

func (r *raftActors) change(group string, change func(*raftActor)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if a := r.byGroup[group]; a != nil {
		change(a)
	}
}

func (r *raftActors) setFailure(group string, err error) {
	r.change(group, func(a *raftActor) { a.failure = err })
}

func (r *raftActors) swapLeads(group string, leads bool) (hasLed bool) {
	r.change(group, func(a *raftActor) { hasLed, a.leads = a.leads, leads })
	return hasLed
}

// advance records an index that a group's state machine has reached. It reports whether that state
// machine had reached a lower index before.
func (r *raftActors) advance(group string, index uint64) (hadState bool) {
	r.change(group, func(a *raftActor) {
		hadState = a.firstIndex != 0 && a.firstIndex < index
		if !hadState {
			a.firstIndex = index
		}
	})
	return hadState
}

// all returns copies of the records, sorted by group.
func (r *raftActors) all() (all []raftActor) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, group := range slices.Sorted(maps.Keys(r.byGroup)) {
		all = append(all, *r.byGroup[group])
	}
	return all
}

func (r *raftActors) isRunning(group string) bool {
	return len(registry.Of(r.system).InGroup(group, registry.Running)) > 0
}

func (r *raftActors) running() []raftActor {
	return slices.DeleteFunc(r.all(), func(a raftActor) bool { return !r.isRunning(a.Group) })
}

// spawned returns the running members that were started with raft.Spawn.
func (r *raftActors) spawned() []raftActor {
	return slices.DeleteFunc(r.running(), func(a raftActor) bool { return !a.IsSpawned })
}

// spawnedFailure returns the error of a member of raft.Spawn that has failed and was not spawned
// again, or nil.
func (r *raftActors) spawnedFailure() error {
	for _, a := range r.all() {
		if a.IsSpawned && a.failure != nil && !r.isRunning(a.Group) {
			return fmt.Errorf("its member of the group %q has failed: %w", a.Group, a.failure)
		}
	}
	return nil
}

// status returns nil if the member does not answer.
func (r *raftActors) status(a raftActor) *raft.Status {
	root := actor.NewRootContext(r.system, nil) // without the program's middleware
	reply, _ := root.RequestFuture(a.PID, &raft.GetStatus{}, questionTimeout).Result()
	status, _ := reply.(*raft.Status)
	return status
}

// each calls f for each running member. It ignores the errors of members that have stopped in the
// meantime.
func (r *raftActors) each(f func(context.Context, *raft.Client, raftActor) error) (errs error) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	for _, a := range r.running() {
		client := raft.NewClient(r.system, a.PID)
		err := f(ctx, client, a)
		client.Close()
		if err != nil && r.isRunning(a.Group) && !errors.Is(err, raft.ErrStopped) {
			errs = errors.Join(errs, fmt.Errorf("the group %q: %w", a.Group, err))
		}
	}
	return errs
}

func (r *raftActors) snapshot() error {
	return r.each(func(ctx context.Context, c *raft.Client, a raftActor) error {
		_, err := c.TakeSnapshot(ctx, a.PID)
		return err
	})
}

// compact makes the members take snapshots, and asks them to drop the entries that the snapshots
// cover.
func (r *raftActors) compact() error {
	return r.each(func(ctx context.Context, c *raft.Client, a raftActor) error {
		index, err := c.TakeSnapshot(ctx, a.PID)
		if err == nil {
			a.Compact(uint64(index))
		}
		return err
	})
}

// lead tries to make this process the leader of all groups. It ignores errors, because a member may
// not be meant to lead.
func (r *raftActors) lead() {
	_ = r.each(func(ctx context.Context, c *raft.Client, a raftActor) error {
		ctx, cancel := context.WithTimeout(ctx, questionTimeout)
		defer cancel()
		return c.TransferLeadership(ctx, raft.ID(r.status(a).GetId()))
	})
}
