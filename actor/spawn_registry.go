package raft

import (
	"reflect"
	"slices"
	"sync"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/contract/registry"
)

// Spawning a member that is still running is a mistake, and fails at once. Spawning a member whose
// earlier actor is shutting down is allowed, and waits. To distinguish the two cases, this file
// records a member as running from its start until it fails or begins to stop.

// storages maps each storageKey to the running *raftActor that uses the storage. The map is global,
// because actor systems may share a store.
var storages sync.Map

type storageKey struct {
	store config.Store
	name  string
}

// storageKeyOf returns the key of a member's storage. It returns false if the store is not
// comparable, and therefore cannot be part of a map key.
func storageKeyOf(c config.Config) (storageKey, bool) {
	key := storageKey{c.Store, actorname.MemberName(c.Group, c.ID)}
	return key, reflect.ValueOf(c.Store).Comparable()
}

// beginRunning records the member as running, in its actor system's registry and in storages.
func (r *raftActor) beginRunning() {
	if r.entry = r.Config.Entry; r.entry == nil {
		r.entry = &registry.Member{Group: r.Config.Group, ID: r.Config.ID}
	}
	registry.Of(r.System).Set(r.entry, registry.Spawned|registry.Running, true)
	// Tests with a scheduler abandon thousands of members without stopping them. The global map
	// would leak these members.
	if key, ok := storageKeyOf(r.Config); ok && r.Config.Scheduler == nil {
		storages.Store(key, r)
	}
}

// endRunning records that the member is no longer running, so that a new Spawn waits for it instead
// of failing. The member stays in the registry until it is closed.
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

// isRunning reports whether a running member already uses the name or the storage that cfg
// specifies.
func isRunning(system *actor.ActorSystem, cfg config.Config) bool {
	if key, ok := storageKeyOf(cfg); ok {
		if _, isInUse := storages.Load(key); isInUse {
			return true
		}
	}
	hasSameID := func(m *registry.Member) bool { return m.ID == cfg.ID }
	return slices.ContainsFunc(registry.Of(system).InGroup(cfg.Group, registry.Running), hasSameID)
}
