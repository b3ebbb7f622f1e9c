package raft

import (
	"reflect"
	"slices"
	"sync"

	"github.com/asynkron/protoactor-go/actor"
)

// runningMembers are the members in this process that have started, and have not begun to stop. So
// Spawn can distinguish a second actor of a member, which is a mistake, from a successor.
type runningMembers struct {
	mu     sync.Mutex
	byName map[string][]*core // guarded by mu
}

var running = runningMembers{byName: map[string][]*core{}}

func (m *runningMembers) add(r *core) {
	m.mu.Lock()
	defer m.mu.Unlock()
	name := Name(r.cfg.Group, r.cfg.ID)
	m.byName[name] = append(m.byName[name], r)
}

func (m *runningMembers) remove(r *core) {
	m.mu.Lock()
	defer m.mu.Unlock()
	name := Name(r.cfg.Group, r.cfg.ID)
	m.byName[name] = slices.DeleteFunc(m.byName[name], func(o *core) bool { return o == r })
	if len(m.byName[name]) == 0 {
		delete(m.byName, name)
	}
}

// conflicts reports whether a running member has the name or the storage of a new one.
func (m *runningMembers) conflicts(system *actor.ActorSystem, cfg Config) bool {
	m.mu.Lock()
	defer m.mu.Unlock()
	isComparable := reflect.ValueOf(cfg.Store).Comparable()
	return slices.ContainsFunc(m.byName[Name(cfg.Group, cfg.ID)], func(r *core) bool {
		return r.system == system || isComparable && r.cfg.Store == cfg.Store
	})
}
