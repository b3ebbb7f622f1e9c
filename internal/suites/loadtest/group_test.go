package loadtest

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/simtest"
)

type command struct {
	// ID counts the calls of the ledger from 1. It is zero in other commands.
	ID   int           `json:",omitempty"`
	Work time.Duration `json:",omitempty"`
}

// A group has three members, of which the first leads. Senders beyond the third are clients.
type group struct {
	members, senders []*site
	ledger           ledger
}

// A site is a process with a member or a client.
type site struct {
	*simtest.Process
	value *raftactor.Value[int, command, int]
	// asker runs each function that it receives.
	asker    *actor.PID
	isClosed atomic.Bool
}

var askerProps = actor.PropsFromFunc(func(ctx actor.Context) {
	if turn, ok := ctx.Message().(func(actor.Context)); ok {
		turn(ctx)
	}
})

func startGroup(t *testing.T, w *simtest.World, r row) *group {
	g := &group{}
	newSite := func(p *simtest.Process, v *raftactor.Value[int, command, int]) *site {
		t.Cleanup(func() { _ = within(time.Minute, v.Close) }) // a killed process's disk fails
		return &site{Process: p, value: v, asker: p.System.Root.Spawn(askerProps)}
	}
	for _, p := range w.Processes(3) {
		limits := &p.Options.Limits
		limits.PendingMax = r.pendingMax
		if r.call != submit {
			limits.RequestTimeout = r.timeout
		}
		if wan := 2 * (r.roundTrip + r.sync); wan > simtest.ElectionTimeout { // as the manual says
			limits.ElectionTimeout, p.Options.PeerTimeout = wan, 2*wan
		}
		if r.sync > 0 {
			p.UseDefaultSegments()
		}
		v, err := raftactor.Open(p.System, "load", p.Options, g.apply)
		must(t, err)
		g.members = append(g.members, newSite(p, v))
	}
	leader := g.members[0]
	sites := []*site{g.members[1], g.members[2], leader}
	if r.isAtLeader {
		sites[0], sites[2] = sites[2], sites[0]
	}
	for len(sites) < r.senders {
		p := w.Process()
		options := raftactor.Options{Insecure: true}
		v, err := raftactor.Connect(p.System, "load", leader.Address, options, g.apply)
		must(t, err)
		sites = append(sites, newSite(p, v))
	}
	g.senders = sites[:max(1, r.senders)]

	for _, s := range sites {
		must(t, s.propose(time.Minute, command{}))
	}
	must(t, within(time.Minute, func(ctx context.Context) error {
		return leader.value.TransferLeadership(ctx, leader.Options.ID)
	}))
	// An idle client would send the start of the load to the former leader, and then repeat it.
	time.Sleep(2 * sec)
	for _, s := range sites {
		must(t, s.propose(time.Minute, command{}))
	}
	for _, s := range sites {
		s.SetLink(simtest.Link{Delay: r.roundTrip / 4}) // at both ends, in both directions
		s.Disk.SetSyncTime(r.sync)
	}
	time.Sleep(2 * sec)
	return g
}

func (g *group) apply(count *int, c command) (int, error) {
	time.Sleep(c.Work)
	*count++
	if c.ID != 0 {
		g.ledger.recordApplied(c.ID, *count)
	}
	return *count, nil
}

func (s *site) propose(timeout time.Duration, c command) error {
	return within(timeout, func(ctx context.Context) error {
		_, err := s.value.Propose(ctx, c)
		return err
	})
}

func (s *site) read(timeout time.Duration) error {
	return within(timeout, func(ctx context.Context) error {
		return s.value.Read(ctx, func(*int) {})
	})
}

func within(timeout time.Duration, f func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return f(ctx)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
