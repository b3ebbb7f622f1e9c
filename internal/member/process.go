package member

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/async"
	"example.com/raftactor/internal/keeper"
	"example.com/raftactor/internal/persystem"
)

// A process has what the members of one actor system share.
type process struct {
	isDrained atomic.Bool
	balancer  balancer
	// probeTurn has a token while it is the turn of a [deletionProbe].
	probeTurn chan struct{}
	groups    *persystem.Groups
	failures  *persystem.Failures
	// imports has the founder that is importing the data of a group, by the group's name.
	imports sync.Map

	// mu puts the openings and failures of members, and the starts of observers, in one order.
	// It also guards a part of the ending of each member.
	mu        sync.Mutex
	observers map[*observer]struct{} // guarded by mu
	// erasing are the members that have halted for their deletion, and have not ended yet. Guarded
	// by mu.
	erasing []*Member
}

type observer struct{ onOpen func(*Member) }

var processes = persystem.NewSlot(newProcess)

func newProcess(system *actor.ActorSystem) *process {
	p := &process{observers: map[*observer]struct{}{}}
	p.groups, p.failures = persystem.GroupsOf(system), persystem.FailuresOf(system)
	p.balancer.process, p.probeTurn = p, make(chan struct{}, 1)
	a := &agent{system: system, process: p}
	system.ProcessRegistry.Add(async.Callback(a.receive), keeper.AgentName)
	return p
}

// open announces a member that has started.
func (p *process) open(m *Member) {
	p.replaceFailed(m)
	p.mu.Lock()
	defer p.mu.Unlock()
	m.isOpen.Store(true)
	for o := range p.observers {
		o.onOpen(m)
	}
}

// running returns the running members, in any order.
func (p *process) running() []*Member { return runningOf(p.groups.Members()) }

// membersOf returns the running members of one group.
func (p *process) membersOf(name string) []*Member { return runningOf(p.groups.MembersOf(name)) }

// runningOf returns those of the listed members that this package has opened, and that run.
func runningOf(listed []*persystem.Member) (members []*Member) {
	for _, m := range listed {
		l, ok := m.Keeper.(*life)
		if ok && l.member.isOpen.Load() && l.member.Running().Err() == nil {
			members = append(members, l.member)
		}
	}
	return members
}

// Members returns the running members of an actor system, by name and ID.
func Members(system *actor.ActorSystem) []*Member {
	all := processes.Of(system).running()
	slices.SortFunc(all, func(a, b *Member) int {
		return cmp.Or(cmp.Compare(a.Name(), b.Name()), cmp.Compare(a.id, b.id))
	})
	return all
}

// Observe calls onOpen for each member that runs or has failed in an actor system, and for each
// that starts until stop is called. onOpen must not block, and must not call this package.
func Observe(system *actor.ActorSystem, onOpen func(*Member)) (stop func()) {
	p, o := processes.Of(system), &observer{onOpen}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.observers[o] = struct{}{}
	for _, m := range p.running() {
		if m.ending.listed == nil {
			onOpen(m)
		}
	}
	for _, m := range failedOf(p.failures.All()) {
		if m.isOpen.Load() {
			onOpen(m)
		}
	}
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.observers, o)
	}
}
