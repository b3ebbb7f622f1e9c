package member

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/internal/registry"
)

// A process has what the members of one actor system share.
type process struct {
	isDrained atomic.Bool
	balancer  balancer
	memory    memoryWatch
	// probeTurn has a token while it is the turn of a [deletionProbe].
	probeTurn chan struct{}
	groups    *persystem.Groups
	failures  *persystem.Failures
	// imports has the founder that is importing the data of a group, by the group's name.
	imports sync.Map

	// mu puts the changes of the members' phases, and the starts of observers, in one order.
	mu        sync.Mutex
	observers map[*observer]struct{} // guarded by mu
	// members has those that run, are listed as failed, or are being erased, by the names of their
	// groups. Guarded by mu.
	members map[string][]*Member
}

type observer struct{ onOpen func(*Member) }

var processes = persystem.NewSlot(newProcess)

func newProcess(system *actor.ActorSystem) *process {
	p := &process{observers: map[*observer]struct{}{}, members: map[string][]*Member{}}
	p.groups, p.failures = persystem.GroupsOf(system), persystem.FailuresOf(system)
	p.balancer.process, p.probeTurn = p, make(chan struct{}, 1)
	p.memory.process = p
	a := &agent{system: system, process: p}
	system.ProcessRegistry.Add(async.Callback(a.receive), registry.AgentName)
	return p
}

// open announces a member that has started. It takes the place of failed members of its group. The
// members of OpenLocal, which have no contacts, start in the order of their IDs, and replace none
// of their own.
func (p *process) open(m *Member) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, old := range slices.Clone(p.members[m.Name()]) {
		hasFailed := old != m && old.listing != nil
		if hasFailed && (old.id >= m.id || len(m.choice.options.contacts) > 0) {
			old.advance(dropped, nil)
		}
	}
	m.advance(opened, nil)
	for o := range p.observers {
		o.onOpen(m)
	}
}

// setListed adds a member to members, or removes it. Only [Member.advance] calls it.
func (p *process) setListed(m *Member, isListed bool) {
	listed := slices.DeleteFunc(p.members[m.Name()], func(other *Member) bool { return other == m })
	if isListed {
		listed = append(listed, m)
	}
	p.members[m.Name()] = listed
	if len(listed) == 0 {
		delete(p.members, m.Name())
	}
	p.memory.setRunning(len(p.members) > 0 && m.IdleGate() == nil) // a simulation shares its heap
}

// membersOf returns the listed members of one group, in any phase.
func (p *process) membersOf(name string) []*Member {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.members[name])
}

// inPhase returns the listed members of all groups that are in a phase, in any order.
func (p *process) inPhase(wanted phase) (found []*Member) {
	p.mu.Lock()
	defer p.mu.Unlock()
	for _, members := range p.members {
		for _, m := range members {
			if m.phase() == wanted {
				found = append(found, m)
			}
		}
	}
	return found
}

// running returns the running members, in any order.
func (p *process) running() []*Member { return p.inPhase(phaseRunning) }

// Members returns the running members of an actor system, by name and ID.
func Members(system *actor.ActorSystem) []*Member {
	return slices.SortedFunc(slices.Values(processes.Of(system).running()), byNameAndID)
}

func byNameAndID(a, b *Member) int {
	return cmp.Or(cmp.Compare(a.Name(), b.Name()), cmp.Compare(a.id, b.id))
}

// Observe calls onOpen for each member that runs or has failed in an actor system, and for each
// that starts until stop is called. onOpen must not block, and must not call this package.
func Observe(system *actor.ActorSystem, onOpen func(*Member)) (stop func()) {
	p, o := processes.Of(system), &observer{onOpen}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.observers[o] = struct{}{}
	for _, members := range p.members {
		for _, m := range slices.SortedFunc(slices.Values(members), byNameAndID) {
			if m.phase() != phaseStarting && m.phase() != phaseGone {
				onOpen(m)
			}
		}
	}
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.observers, o)
	}
}
