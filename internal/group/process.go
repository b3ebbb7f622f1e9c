package group

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync"

	"github.com/asynkron/protoactor-go/actor"
)

// A process has what the members of one actor system share. It exists while it has a member or an
// observer.
type process struct {
	system *actor.ActorSystem

	// Guarded by processes.mu.

	members   map[*Member]struct{}
	observers map[*observer]struct{}
}

type observer struct{ onOpen func(*Member) }

var processes = struct {
	mu  sync.Mutex
	all map[*actor.ActorSystem]*process // guarded by mu
}{all: map[*actor.ActorSystem]*process{}}

// withProcess calls f under the lock of all processes.
func withProcess(system *actor.ActorSystem, f func(*process)) {
	processes.mu.Lock()
	defer processes.mu.Unlock()
	p := processes.all[system]
	if p == nil {
		p = &process{
			system: system, members: map[*Member]struct{}{}, observers: map[*observer]struct{}{},
		}
		processes.all[system] = p
	}
	f(p)
	if len(p.members) == 0 && len(p.observers) == 0 {
		delete(processes.all, system)
	}
}

// register adds a member to its process, until it stops or fails.
func (m *Member) register() {
	withProcess(m.system, func(p *process) {
		p.members[m] = struct{}{}
		for o := range p.observers {
			o.onOpen(m)
		}
	})
	context.AfterFunc(m.running, func() {
		withProcess(m.system, func(p *process) { delete(p.members, m) })
	})
}

// Members returns the running members of an actor system, by name and ID.
func Members(system *actor.ActorSystem) (all []*Member) {
	withProcess(system, func(p *process) { all = slices.Collect(maps.Keys(p.members)) })
	all = slices.DeleteFunc(all, func(m *Member) bool { return m.running.Err() != nil })
	slices.SortFunc(all, func(a, b *Member) int {
		return cmp.Or(cmp.Compare(a.name, b.name), cmp.Compare(a.id, b.id))
	})
	return all
}

// Observe calls onOpen for each member that runs in an actor system, and for each that starts until
// stop is called. onOpen must not block, and must not call this package.
func Observe(system *actor.ActorSystem, onOpen func(*Member)) (stop func()) {
	o := &observer{onOpen}
	withProcess(system, func(p *process) {
		p.observers[o] = struct{}{}
		for m := range p.members {
			onOpen(m)
		}
	})
	return func() { withProcess(system, func(p *process) { delete(p.observers, o) }) }
}
