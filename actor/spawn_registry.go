package raft

import (
	"reflect"
	"slices"
	"sync"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/engine/config"
	"example.com/raftactor/internal/engine/process"
	"example.com/raftactor/internal/engine/registry"
)

// A member runs from its start until it fails or begins to stop. So Spawn can distinguish a second
// actor of a running member, which is a mistake, from a successor.

// storages has the *raftActor of the running member for each storageKey. It is global, because actor
// systems may share a store.
var storages sync.Map

type storageKey struct {
	store config.Store
	name  string
}

// storageKeyOf reports false for a store that cannot be compared.
func storageKeyOf(c config.Config) (storageKey, bool) {
	key := storageKey{c.Store, process.MemberName(c.Group, c.ID)}
	return key, reflect.ValueOf(c.Store).Comparable()
}

// beginRunning lists the member in its actor system.
func (r *raftActor) beginRunning() {
	if r.entry = r.Config.Entry; r.entry == nil {
		r.entry = &registry.Member{Group: r.Config.Group, ID: r.Config.ID}
	}
	registry.Of(r.System).Set(r.entry, registry.Spawned|registry.Running, true)
	// Tests with a scheduler drop thousands of members without a stop, which storages would keep.
	if key, ok := storageKeyOf(r.Config); ok && r.Config.Scheduler == nil {
		storages.Store(key, r)
	}
}

// endRunning lets a successor wait for the member, which stays listed until it is closed.
func (r *raftActor) endRunning() {
	r.endState(registry.Running)
	if key, ok := storageKeyOf(r.Config); ok {
		storages.CompareAndDelete(key, r)
	}
}

func (r *raftActor) endState(s registry.State) {
	if r.entry != nil {
		registry.Of(r.System).Set(r.entry, s, false)
	}
}

// isRunning reports whether a running member has the name or the storage of a new one.
func isRunning(system *actor.ActorSystem, cfg config.Config) bool {
	if key, ok := storageKeyOf(cfg); ok {
		if _, isInUse := storages.Load(key); isInUse {
			return true
		}
	}
	isIt := func(m *registry.Member) bool { return m.ID == cfg.ID }
	return slices.ContainsFunc(registry.Of(system).InGroup(cfg.Group, registry.Running), isIt)
}
