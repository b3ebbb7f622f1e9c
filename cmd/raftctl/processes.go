package main

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/host"
	"example.com/raftactor/internal/parallel"
	"example.com/raftactor/internal/verdict"
	"example.com/raftactor/raftpb"
)

const (
	// groupsAtOnce limits the groups that are changed or copied at a time.
	groupsAtOnce = 32
	// statusesAtOnce is higher, because a status is cheap, and a busy process is slow to reply.
	statusesAtOnce = 256
)

// processes is the way to the running processes. It is safe for concurrent use.
type processes struct {
	connection
	system *actor.ActorSystem
	// answered is done when the first process has listed its groups.
	answered    context.Context
	setAnswered context.CancelFunc

	mu sync.Mutex
	// listings has a function for each process that was asked for its groups, which waits for the
	// reply. Guarded by mu.
	listings map[string]func() (*raftpb.GroupList, error)
}

func newProcesses(c connection, system *actor.ActorSystem) *processes {
	p := &processes{
		connection: c, system: system, listings: map[string]func() (*raftpb.GroupList, error){},
	}
	p.answered, p.setAnswered = context.WithCancel(context.Background())
	return p
}

// client returns a client of a group at some addresses.
func (p *processes) client(name string, at []string) (c *groupClient, release func()) {
	ctx, cancel := context.WithTimeout(context.Background(), p.Timeout)
	c = &groupClient{connection: p.connection, group: name, ctx: ctx}
	c.At = at
	var members []*actor.PID
	for _, address := range at {
		members = append(members, c.member(address, 0))
	}
	c.Client = raft.NewClient(p.system, members...)
	c.status = c.Status
	return c, func() {
		c.Close()
		cancel()
	}
}

// member returns the way to a group at some addresses. The caller closes it.
func (p *processes) member(name string, at []string) *group.Member {
	return group.Connect(p.system, &host.Host{}, name, strings.Join(at, ","), 0)
}

// list returns the groups of a process. It asks each process once.
func (p *processes) list(address string) (*raftpb.GroupList, error) {
	p.mu.Lock()
	if p.listings[address] == nil {
		p.listings[address] = sync.OnceValues(func() (*raftpb.GroupList, error) {
			return p.requestList(address)
		})
	}
	listing := p.listings[address]
	p.mu.Unlock()
	return listing()
}

// requestList waits for the timeout, but only with patience once another process has answered.
func (p *processes) requestList(address string) (*raftpb.GroupList, error) {
	ctx, cancel := context.WithTimeout(context.Background(), p.Timeout)
	defer cancel()
	defer context.AfterFunc(p.answered, func() { time.AfterFunc(p.patience(), cancel) })()
	list, err := group.ListAt(ctx, p.system, address)
	if err == nil {
		p.setAnswered()
	} else if ctx.Err() != nil {
		err = fmt.Errorf("listing the groups at %s: %w", address, errSilent)
	}
	return list, err
}

var errSilent = errors.New("no reply in time")

// asked returns the addresses that list has been called with, in order.
func (p *processes) asked() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Sorted(maps.Keys(p.listings))
}

// groupsAt returns the addresses at which each group runs. The error is that of all processes, if
// none has listed its groups.
func (p *processes) groupsAt(addresses []string) (map[string][]string, error) {
	parallel.Each(len(addresses), groupsAtOnce, func(k int) { _, _ = p.list(addresses[k]) })
	found := map[string][]string{}
	var failures []error
	for _, address := range addresses {
		list, err := p.list(address)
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

// warnOfUnlisted reports the processes whose groups are unknown.
func (p *processes) warnOfUnlisted(out *printer) {
	for _, address := range p.asked() {
		if _, err := p.list(address); err != nil {
			out.note("%v; groups that run only there are missing", err)
		}
	}
}

// A surveyed group has the statuses of its members, or the reason why there are none.
type surveyed struct {
	name string
	// at has the addresses of the processes that have listed the group.
	at []string
	*verdict.Group
	err error
}

// survey returns all groups in order: those in the processes of --at, in the processes of their
// other members, and so on.
func (p *processes) survey(out *printer) (all []surveyed, err error) {
	isKnown := map[string]bool{}
	for addresses := p.At; ; addresses = p.asked() {
		found, err := p.groupsAt(addresses)
		if err != nil {
			return nil, err
		}
		var next []surveyed
		for name, at := range found {
			if !isKnown[name] {
				isKnown[name], next = true, append(next, surveyed{name: name, at: at})
			}
		}
		if len(next) == 0 && len(all) == 0 {
			return nil, fmt.Errorf("no group runs at %s", strings.Join(p.At, ", "))
		}
		if len(next) == 0 {
			slices.SortFunc(all, func(a, b surveyed) int { return strings.Compare(a.name, b.name) })
			return all, nil
		}
		step := out.progress("asking", len(next))
		parallel.Each(len(next), statusesAtOnce, func(k int) {
			defer step()
			next[k].Group, next[k].err = p.statuses(next[k].name, next[k].at)
		})
		all = append(all, next...)
	}
}

// statuses asks the members of a group. A silent process costs one wait, not one for each group.
func (p *processes) statuses(name string, at []string) (*verdict.Group, error) {
	c, release := p.client(name, at)
	defer release()
	c.status = func(ctx context.Context, member *actor.PID) (*raft.Status, error) {
		_, err := p.list(member.Address)
		if errors.Is(err, errSilent) || errors.Is(err, raft.ErrUnreachable) {
			return nil, err
		}
		return c.Status(ctx, member)
	}
	return c.statuses(c.ctx)
}

// answering returns the addresses of the members that have answered, the leader's first.
func (g surveyed) answering() (addresses []string) {
	if g.Leader != nil {
		addresses = append(addresses, g.Leader.Address)
	}
	for _, id := range slices.Sorted(maps.Keys(g.Answers)) {
		if s := g.Answers[id]; s != g.Leader {
			addresses = append(addresses, s.Address)
		}
	}
	return addresses
}

// forEach calls f for the groups, several at a time, and reports the failures. It returns their
// number.
func forEach(
	out *printer, activity string, groups []surveyed, f func(k int) error,
) (failures int) {
	errs, step := make([]error, len(groups)), out.progress(activity, len(groups))
	parallel.Each(len(groups), groupsAtOnce, func(k int) {
		defer step()
		if errs[k] = groups[k].err; errs[k] == nil {
			errs[k] = f(k)
		}
	})
	return reportFailures(out, groups, errs)
}

// reportFailures prints each distinct error once, and returns the number of groups that have one.
func reportFailures(out *printer, groups []surveyed, errs []error) (failures int) {
	var texts []string
	names := map[string][]string{} // by text
	for k, err := range errs {
		if err == nil {
			continue
		}
		text := err.Error()
		if names[text] == nil {
			texts = append(texts, text)
		}
		names[text] = append(names[text], groups[k].name)
		failures++
	}
	for _, text := range texts {
		switch failed := names[text]; len(failed) {
		case 1:
			out.note("group %q: %s", failed[0], text)
		case len(groups):
			out.note("all %d groups: %s", len(failed), text)
		default:
			out.note("groups %q: %s", failed, text)
		}
	}
	return failures
}
