package member

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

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

	// mu puts the openings and failures of members, and the starts of observers, in one order.
	mu        sync.Mutex
	observers map[*observer]struct{} // guarded by mu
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

// open announces a member that has started, and records its failure later.
func (p *process) open(m *Member) {
	p.mu.Lock()
	defer p.mu.Unlock()
	m.isOpen.Store(true)
	p.failures.Clear(m.Name())
	for o := range p.observers {
		o.onOpen(m)
	}
	context.AfterFunc(m.Running(), func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		if m.hasFailed() && len(p.membersOf(m.Name())) == 0 {
			p.failures.Add(m.failure())
		}
	})
}

// tombstonePatience limits the time by which the failed groups delay a list of the groups.
const tombstonePatience = 250 * time.Millisecond

// failedGroups returns the names of the first failed groups, in order. A failed member misses the
// deletion of its group, so the process asks for that now.
func (p *process) failedGroups(limit int) (names []string) {
	ctx, cancel := context.WithTimeout(context.Background(), tombstonePatience)
	defer cancel()
	var probes sync.WaitGroup
	all := p.failures.All()
	for _, f := range all[:min(limit, len(all))] {
		probes.Go(func() {
			if f.IsDeleted(ctx) {
				p.failures.Remove(f)
			}
		})
	}
	probes.Wait()
	for _, f := range p.failures.All() {
		names = append(names, f.Group)
	}
	return names[:min(limit, len(names))]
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

// Observe calls onOpen for each member that runs in an actor system, and for each that starts until
// stop is called. onOpen must not block, and must not call this package.
func Observe(system *actor.ActorSystem, onOpen func(*Member)) (stop func()) {
	p, o := processes.Of(system), &observer{onOpen}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.observers[o] = struct{}{}
	for _, m := range p.running() {
		onOpen(m)
	}
	return func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		delete(p.observers, o)
	}
}
