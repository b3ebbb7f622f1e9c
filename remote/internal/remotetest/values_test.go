package remotetest

import (
	"cmp"
	"context"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/proxytest"
	"example.com/raftactor/internal/harness/simtest"
	raftremote "example.com/raftactor/remote"
	"example.com/raftactor/remote/certs"
)

// These helpers run values of package raftactor in this process.

type sum = raftactor.Value[int, int, int]

func addTo(total *int, n int) (int, error) {
	*total += n
	return *total, nil
}

func patient(t *testing.T) context.Context {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	t.Cleanup(cancel)
	return ctx
}

func ownPort(t *testing.T) raftactor.Options {
	if w := simtest.Of(t); w != nil {
		return raftactor.Options{Address: w.Address(), Insecure: true}
	}
	return raftactor.Options{Address: proxytest.FreeAddress(t), Insecure: true}
}

// twoCertificates returns the values of Options.TLS for two systems.
func twoCertificates(t *testing.T) (one, two string) {
	dir := t.TempDir()
	authority, err := certs.OpenAuthority(dir)
	check(t, err)
	for _, name := range []string{"one", "two"} {
		check(t, authority.WriteFiles(dir, name, "raft://c/"+name, "127.0.0.1"))
	}
	return filepath.Join(dir, "one"), filepath.Join(dir, "two")
}

// alone completes options, so that they start an empty member. Without Founders it is the only one,
// and without Dir it is in memory.
func alone(o raftactor.Options) raftactor.Options {
	address := o.Address
	if o.Remote != nil {
		address = o.Remote.Address()
	}
	if o.Founders == "" && address != "" {
		o.Founders = "1=" + address
	}
	o.InMemory = o.Dir == ""
	return o
}

func openSum(t *testing.T, s *actor.ActorSystem, name string, o raftactor.Options) *sum {
	t.Helper()
	if o = alone(o); !strings.Contains(o.Founders, ",") { // it waits for one election timeout
		o.Limits.ElectionTimeout = 200 * time.Millisecond
		o.Limits.HeartbeatInterval = 20 * time.Millisecond
		o.Limits.TickInterval = 10 * time.Millisecond
	}
	v, err := raftactor.Open(s, name, o, addTo)
	check(t, err)
	t.Cleanup(func() { check(t, v.Close(patient(t))) })
	increment(t, v)
	return v
}

func connectSum(t *testing.T, s *actor.ActorSystem, address string, o raftactor.Options) *sum {
	t.Helper()
	v, err := raftactor.Connect(s, "g", address, o, addTo)
	check(t, err)
	t.Cleanup(func() { check(t, v.Close(patient(t))) })
	increment(t, v)
	return v
}

func increment(t *testing.T, v *sum) {
	t.Helper()
	_, err := v.Propose(patient(t), 1)
	check(t, err)
}

// startLink gives a system a Remote for clients.
func startLink(t *testing.T, s *actor.ActorSystem) *raftremote.Remote {
	r, err := raftremote.Start(s, raftremote.Config{Insecure: true})
	check(t, err)
	t.Cleanup(func() { check(t, r.Stop(patient(t))) })
	return r
}

// A probe is an actor that records its messages.
type probe struct {
	system *actor.ActorSystem
	pid    *actor.PID
	got    chan any
}

func newProbe(s *actor.ActorSystem) *probe {
	p := &probe{system: s, got: make(chan any, 1000)}
	p.pid = s.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case func(actor.Context):
			m(ctx)
		case *actor.Started:
		default:
			p.got <- m
		}
	}))
	return p
}

func (p *probe) request(to *actor.PID, message any) {
	p.system.Root.Send(p.pid, func(ctx actor.Context) { ctx.Request(to, message) })
}

// watch watches a member, and proposes a command there.
func (p *probe) watch(t *testing.T, member *actor.PID) {
	t.Helper()
	member = actor.NewPID(member.Address, member.Id) // as after a journey between systems
	p.system.Root.Send(p.pid, func(ctx actor.Context) { ctx.Watch(member) })
	p.request(member, &raft.Propose{Command: []byte("1")})
	expect[*raft.Proposed](t, p)
}

// expect returns the next message, which must be an M.
func expect[M any](t *testing.T, p *probe) (m M) {
	t.Helper()
	select {
	case got := <-p.got:
		if m, ok := got.(M); ok {
			return m
		}
		t.Fatalf("got %T %v, want a %T", got, got, m)
	case <-time.After(patience):
		t.Fatalf("got nothing, want a %T", m)
	}
	return m
}

func awaitSubscribers(t *testing.T, v *sum, want int) {
	t.Helper()
	for ctx := patient(t); ; time.Sleep(time.Millisecond) {
		s, err := v.Status(ctx)
		check(t, cmp.Or(err, ctx.Err()))
		if int(s.GetSubscribers()) == want {
			return
		}
	}
}
