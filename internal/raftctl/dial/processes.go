package dial

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/platform/locks"
	"example.com/raftactor/internal/platform/parallel"
	"example.com/raftactor/internal/raftctl/print"
	"example.com/raftactor/raftpb"
)

// Processes holds the connections to the running processes, and caches the groups that each one has
// listed. It is safe for concurrent use.
type Processes struct {
	Connection
	System *actor.ActorSystem
	Routes *group.Routes
	// Scope is the scope of the listings. A command sets it before the first one.
	Scope raftpb.ListGroups_Scope
	// answered is done when the first process has listed its groups.
	answered    context.Context
	setAnswered context.CancelFunc

	mu sync.Mutex
	// listings has a function for each process that was asked for its groups, which waits for the
	// reply. Guarded by mu.
	listings map[string]func() (*raftpb.GroupList, error)
	// closed contains the closed groups in each listing, by address. Guarded by mu.
	closed map[string][]Sighting
	// strangers contains an error for each process that the last Discover has left out, because it
	// may belong to a different cluster. Guarded by mu.
	strangers map[string]error
}

func newProcesses(c Connection, system *actor.ActorSystem) *Processes {
	p := &Processes{
		Connection: c, System: system, listings: map[string]func() (*raftpb.GroupList, error){},
		Routes: group.NewRoutes(c.At), strangers: map[string]error{},
		closed: map[string][]Sighting{},
	}
	p.answered, p.setAnswered = context.WithCancel(context.Background())
	return p
}

// Fresh returns Processes with the same connections and an empty cache, so that all processes are
// asked again.
func (p *Processes) Fresh() *Processes { return newProcesses(p.Connection, p.System) }

// Client returns a client of a group at some addresses.
func (p *Processes) Client(name string, at []string) (c *GroupClient, release func()) {
	ctx, cancel := context.WithTimeout(context.Background(), p.Timeout)
	c = &GroupClient{Connection: p.Connection, System: p.System, Group: name, Ctx: ctx}
	c.At, c.Routes = at, p.Routes
	c.Client = raft.NewClient(p.System, group.MembersAt(name, at...)...)
	c.AskStatus = func(ctx context.Context, member *actor.PID) (*raft.Status, error) {
		s, err := c.Status(ctx, member)
		if err == nil {
			p.Routes.Record(member.Address, s)
		}
		return s, err
	}
	return c, func() {
		c.Close()
		cancel()
	}
}

// ConnectTo returns a client for the administration of a group. The caller disconnects it.
func (p *Processes) ConnectTo(name string, at []string) group.Outsider {
	return group.Connect(p.System, group.Config{Name: name, Contacts: at})
}

// List returns the open groups of a process. It asks each process once.
func (p *Processes) List(address string) (*raftpb.GroupList, error) {
	p.mu.Lock()
	if p.listings[address] == nil {
		p.listings[address] = locks.OnceValues(func() (*raftpb.GroupList, error) {
			return p.requestList(address)
		})
	}
	listing, excluded := p.listings[address], p.strangers[address]
	p.mu.Unlock()
	if excluded != nil {
		return nil, excluded
	}
	return listing()
}

// requestList asks a process for its groups. It waits until the timeout, but no longer than
// p.Patience() after any other process has replied.
func (p *Processes) requestList(address string) (*raftpb.GroupList, error) {
	ctx, cancel := context.WithTimeout(context.Background(), p.Timeout)
	defer cancel()
	defer context.AfterFunc(p.answered, func() { time.AfterFunc(p.Patience(), cancel) })()
	list, err := group.ListScopeAt(ctx, p.System, address, p.Scope)
	if err == nil {
		p.setAnswered()
		p.mu.Lock()
		p.closed[address] = cutClosed(address, list)
		p.mu.Unlock()
	} else if ctx.Err() != nil {
		err = fmt.Errorf("listing the groups at %s: %w", address, errSilent)
	}
	return list, err
}

var errSilent = errors.New("no reply in time")

// Asked returns the addresses that List has been called with, in order.
func (p *Processes) Asked() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Sorted(maps.Keys(p.listings))
}

// GroupsAt returns the addresses at which each group runs or has failed. If no process has listed
// its groups, it returns the errors of all.
func (p *Processes) GroupsAt(addresses []string) (map[string][]string, error) {
	parallel.Each(len(addresses), GroupsAtOnce, func(k int) { _, _ = p.List(addresses[k]) })
	found := map[string][]string{}
	var failures []error
	for _, address := range addresses {
		list, err := p.List(address)
		if err != nil {
			failures = append(failures, err)
		}
		for _, name := range list.GetNames() {
			found[name] = append(found[name], address)
		}
	}
	if len(failures) == len(addresses) {
		return nil, errors.Join(failures...)
	}
	return found, nil
}

// WarnOfUnlisted reports the processes whose groups are unknown.
func (p *Processes) WarnOfUnlisted(out *print.Printer) {
	for _, address := range p.Asked() {
		if _, err := p.List(address); err != nil {
			out.Note("%v; groups that run only there are missing", err)
		}
	}
}
