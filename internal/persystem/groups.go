package persystem

import (
	"maps"
	"slices"
	"sync"

	"github.com/asynkron/protoactor-go/actor"
)

// Groups counts the raft actors of each group in an actor system, so that no one has to search all
// actors for them. It is safe for concurrent use.
type Groups struct {
	mu     sync.Mutex
	counts map[string]int // guarded by mu
}

var groups = NewSlot(func(*actor.ActorSystem) *Groups { return &Groups{counts: map[string]int{}} })

// GroupsOf returns the groups of an actor system.
func GroupsOf(system *actor.ActorSystem) *Groups { return groups.Of(system) }

// Add records that a raft actor has started.
func (g *Groups) Add(name string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.counts[name]++
}

// Remove records that a raft actor has stopped.
func (g *Groups) Remove(name string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.counts[name]--; g.counts[name] <= 0 {
		delete(g.counts, name)
	}
}

// Has reports whether a group has a raft actor.
func (g *Groups) Has(name string) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.counts[name] > 0
}

// Names returns the names of the groups with a raft actor, in order.
func (g *Groups) Names() []string {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.Sorted(maps.Keys(g.counts))
}
