package persystem

import (
	"maps"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/keeper"
)

// Groups has the members of each group in an actor system, so that no one has to search all actors
// for them. It is safe for concurrent use.
type Groups struct {
	mu      sync.Mutex
	members map[string][]*Member // guarded by mu; by group
}

// A Member is listed from the start of its raft actor until that has closed its storage, and while
// its data is deleted.
type Member struct {
	Group string
	ID    uint64
	// Keeper looks after the member, or is nil.
	Keeper keeper.Keeper
	// IsRunning is true until the raft actor fails or begins to stop.
	IsRunning atomic.Bool
}

var groups = NewSlot(func(*actor.ActorSystem) *Groups {
	return &Groups{members: map[string][]*Member{}}
})

// GroupsOf returns the groups of an actor system.
func GroupsOf(system *actor.ActorSystem) *Groups { return groups.Of(system) }

// Add lists a member.
func (g *Groups) Add(m *Member) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.members[m.Group] = append(g.members[m.Group], m)
}

// Remove removes a member, if it is listed.
func (g *Groups) Remove(m *Member) {
	g.mu.Lock()
	defer g.mu.Unlock()
	others := slices.DeleteFunc(g.members[m.Group], func(o *Member) bool { return o == m })
	g.members[m.Group] = others
	if len(others) == 0 {
		delete(g.members, m.Group)
	}
}

// Has reports whether a group has a member.
func (g *Groups) Has(name string) bool { return len(g.MembersOf(name)) > 0 }

// Names returns the names of the groups with a member, in order.
func (g *Groups) Names() []string {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.Sorted(maps.Keys(g.members))
}

// MembersOf returns the members of one group.
func (g *Groups) MembersOf(name string) []*Member {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.Clone(g.members[name])
}

// Members returns the members of all groups, in any order.
func (g *Groups) Members() []*Member {
	g.mu.Lock()
	defer g.mu.Unlock()
	return slices.Concat(slices.Collect(maps.Values(g.members))...)
}
