package member

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/contract/registry"
	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/internal/platform/persystem"
)

// A systemState contains what the members of one actor system share.
type systemState struct {
	isDrained atomic.Bool
	cutOff    *persystem.CutOff
	balancer  balancer
	memory    memoryWatch
	// probeTurn is a lock that a [deletionProbe] holds during its turn.
	probeTurn chan struct{}
	// registry lists, with the state [registry.Owned], the members that run, have failed or are being
	// erased.
	registry *registry.Registry
	// imports maps the name of a group to the founder that is importing its data.
	imports sync.Map

	// mu serializes the changes of the members' phases and the registration of observers.
	mu          sync.Mutex
	observers   map[*observer]struct{} // guarded by mu
	listedCount int                    // guarded by mu
}

type observer struct{ onOpen func(*Member) }

var systemStates = persystem.NewSlot(newSystemState)

func newSystemState(system *actor.ActorSystem) *systemState {
	p := &systemState{observers: map[*observer]struct{}{}, registry: registry.Of(system)}
	p.balancer.shared, p.probeTurn = p, make(chan struct{}, 1)
	p.memory.shared = p
	p.cutOff = persystem.CutOffOf(system)
	p.cutOff.OnChange(p.onReluctanceChanged)
	a := &agent{system: system, shared: p}
	gated := delivery.GatedProcess(system, registry.AgentName, a.receive)
	system.ProcessRegistry.Add(gated, registry.AgentName)
	return p
}

// open announces a member that has started. The member replaces the failed members of its group.
// OpenLocal is an exception: its members, which have no contacts, start in the order of their IDs,
// and must not replace each other. A member without contacts therefore does not replace failed
// members with lower IDs.
func (p *systemState) open(m *Member) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, old := range p.membersOf(m.Name()) {
		hasFailed := old != m && old.isFailed
		if hasFailed && (old.id >= m.id || len(m.choice.options.contacts) > 0) {
			old.advance(dropped, nil)
		}
	}
	m.advance(opened, nil)
	for o := range p.observers {
		o.onOpen(m)
	}
}

// setListed adds a member to the registry's list, or removes it. Only [Member.advance] calls it.
func (p *systemState) setListed(m *Member, isListed bool) {
	switch hasChanged := p.registry.Set(&m.entry, registry.Owned, isListed); {
	case hasChanged && isListed:
		p.listedCount++
	case hasChanged:
		p.listedCount--
	}
	p.memory.setRunning(p.listedCount > 0 && m.IdleGate() == nil) // not in a simulation
}

// membersOf returns the listed members of one group, in any phase.
func (p *systemState) membersOf(name string) []*Member {
	return ownersOf(p.registry.InGroup(name, registry.Owned))
}

// inPhase returns the listed members of all groups that are in a phase, in any order.
func (p *systemState) inPhase(wanted phase) []*Member {
	return slices.DeleteFunc(ownersOf(p.registry.All(registry.Owned)), func(m *Member) bool {
		return m.phase() != wanted
	})
}

func ownersOf(entries []*registry.Member) []*Member {
	members := make([]*Member, len(entries))
	for k, entry := range entries {
		members[k] = entry.Owner.(*Member)
	}
	return members
}

// running returns the running members, in any order.
func (p *systemState) running() []*Member { return p.inPhase(phaseRunning) }

// Members returns the running members of an actor system, by name and ID.
func Members(system *actor.ActorSystem) []*Member {
	return slices.SortedFunc(slices.Values(systemStates.Of(system).running()), byNameAndID)
}

func byNameAndID(a, b *Member) int {
	return cmp.Or(cmp.Compare(a.Name(), b.Name()), cmp.Compare(a.id, b.id))
}

// Observe calls onOpen for each member that runs or has failed in an actor system, and for each
// that starts until stop is called. onOpen must not block, and must not call this package.
func Observe(system *actor.ActorSystem, onOpen func(*Member)) (stop func()) {
	p, o := systemStates.Of(system), &observer{onOpen}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.observers[o] = struct{}{}
	members := ownersOf(p.registry.All(registry.Owned))
	slices.SortFunc(members, byNameAndID)
	for _, m := range members {
		if m.phase() != phaseStarting && m.phase() != phaseGone {
			onOpen(m)
		}
	}
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.observers, o)
	}
}
