// Package registry contains the single list of an actor system's members.
//
// Several layers have a reason to list a member, and their reasons overlap in time: the raft actor
// has started, the member has failed and can still be deleted, or its data is being erased. So a
// member has one entry with a [State] for each reason, and is listed while any of them holds.
package registry

import (
	"slices"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/node"
)

// A Registry lists the members of one actor system. It is safe for concurrent use.
type Registry struct {
	mu      sync.Mutex
	byGroup map[string][]*Member // guarded by mu
}

// A Member is an entry in a [Registry]. Its exported fields are constant once it is listed.
type Member struct {
	Group string
	ID    node.ID
	// Stamp is the suffix of white space that the codec appends to the group's commands (see
	// codec.Stamp), or "".
	Stamp string
	// Owner is the *member.Member of the layer above, or nil for a member of raft.Spawn.
	Owner any

	// Guarded by the registry's mu.

	states State
	// erasures counts the erasures in progress. erased is closed when that count returns to zero.
	erasures int
	erased   chan struct{}
}

// A State is a set of reasons to list a member.
type State uint8

const (
	// Spawned holds from the start of the raft actor until it has closed its storage.
	Spawned State = 1 << iota
	// Running holds from that start until the raft actor fails or begins to stop.
	Running
	// Owned holds while package member manages the member.
	Owned
	// Failed holds for an Owned member from its failure until it is closed, deleted or opened
	// again.
	Failed
	// erasing holds while the member's data is deleted.
	erasing
)

// erasureTimeout limits the wait for the deletion of a member's data.
const erasureTimeout = 5 * time.Second

var registries = persystem.NewSlot(func(*actor.ActorSystem) *Registry {
	return &Registry{byGroup: map[string][]*Member{}}
})

// Of returns the registry of an actor system.
func Of(system *actor.ActorSystem) *Registry { return registries.Of(system) }

// Set sets or clears the states s of a member, and reports whether anything has changed.
func (r *Registry) Set(m *Member, s State, holds bool) (hasChanged bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.set(m, s, holds)
}

// BeginErasure records that a member's data is being deleted. The name of its group counts as in
// use until end is called.
func (r *Registry) BeginErasure(m *Member) (end func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if m.erasures++; r.set(m, erasing, true) {
		m.erased = make(chan struct{})
	}
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		if m.erasures--; m.erasures == 0 {
			r.set(m, erasing, false)
			close(m.erased)
		}
	}
}

// InGroup returns the members of a group that have any of the states in s.
func (r *Registry) InGroup(name string, s State) []*Member {
	r.mu.Lock()
	defer r.mu.Unlock()
	return appendIn(nil, r.byGroup[name], s)
}

// All is InGroup for all groups, in any order.
func (r *Registry) All(s State) (found []*Member) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, members := range r.byGroup {
		found = appendIn(found, members, s)
	}
	return found
}

// Names returns the names of the groups with a member that runs or has failed, in order.
func (r *Registry) Names() (names []string) {
	r.mu.Lock()
	for name, members := range r.byGroup {
		if slices.ContainsFunc(members, (*Member).isPresent) ||
			slices.ContainsFunc(members, in(Failed)) {
			names = append(names, name)
		}
	}
	r.mu.Unlock()
	slices.Sort(names)
	return names
}

// IsInUse reports whether any member still uses a group name. It first waits up to erasureTimeout
// for the members whose data is being deleted.
func (r *Registry) IsInUse(name string) bool {
	deadline := time.Now().Add(erasureTimeout)
	for _, m := range r.InGroup(name, erasing) {
		r.mu.Lock()
		erased := m.erased
		r.mu.Unlock()
		select {
		case <-erased:
		case <-time.After(time.Until(deadline)):
		}
	}
	return len(r.InGroup(name, Spawned|erasing)) > 0
}

// IsErasing reports whether a group has only members whose data is being deleted.
func (r *Registry) IsErasing(name string) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	members := r.byGroup[name]
	return slices.ContainsFunc(members, in(erasing)) &&
		!slices.ContainsFunc(members, (*Member).isPresent)
}

// StampOf returns the Stamp of a group's newest member, or "".
func (r *Registry) StampOf(name string) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if members := r.byGroup[name]; len(members) > 0 {
		return members[len(members)-1].Stamp
	}
	return ""
}

func (r *Registry) set(m *Member, s State, holds bool) (hasChanged bool) {
	before := m.states
	if m.states &^= s; holds {
		m.states |= s
	}
	switch members := r.byGroup[m.Group]; {
	case m.states == before:
		return false
	case before == 0:
		r.byGroup[m.Group] = append(members, m)
	case m.states == 0 && len(members) == 1:
		delete(r.byGroup, m.Group)
	case m.states == 0:
		r.byGroup[m.Group] = slices.DeleteFunc(members, func(o *Member) bool { return o == m })
	}
	return true
}

// isPresent reports whether the member has a raft actor, and is not being erased.
func (m *Member) isPresent() bool { return m.states&(Spawned|erasing) == Spawned }

func in(s State) func(*Member) bool { return func(m *Member) bool { return m.states&s != 0 } }

func appendIn(found, members []*Member, s State) []*Member {
	for _, m := range members {
		if m.states&s != 0 {
			found = append(found, m)
		}
	}
	return found
}
