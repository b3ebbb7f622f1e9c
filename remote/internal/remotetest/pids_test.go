// Proto.Actor's remoting writes to the process registry and to gRPC's logger without a lock when it
// starts, which the race detector reports as soon as anything else runs.

//go:build !race

package remotetest

import (
	"cmp"
	"errors"
	"net"
	"sync/atomic"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/proctest"
	"example.com/raftactor/internal/harness/proxytest"
	raftremote "example.com/raftactor/remote"
	"example.com/raftactor/remote/remoting"
)

func startRemoting(
	t *testing.T, s *actor.ActorSystem, options ...remote.ConfigOption,
) *actor.ActorSystem {
	base := remote.NewRemote(s, remote.Configure("127.0.0.1", 0, options...))
	base.Start()
	t.Cleanup(func() { base.Shutdown(false) })
	return s
}

// sharePort returns a Remote that is not attached, and the start of the remoting on its port.
func sharePort(t *testing.T, s *actor.ActorSystem) (r *raftremote.Remote, start func()) {
	address := proxytest.FreeAddress(t)
	r, err := raftremote.New(raftremote.Config{Listen: address, Insecure: true})
	check(t, err)
	tcp, err := net.ResolveTCPAddr("tcp", address)
	check(t, err)
	base := remote.NewRemote(s, remote.Configure("127.0.0.1", tcp.Port, r.Options()...))
	t.Cleanup(func() {
		check(t, r.Stop(patient(t)))
		base.Shutdown(false)
	})
	return r, base.Start
}

var startOrders = map[string]func(*testing.T, *actor.ActorSystem) *sum{
	"remoting, Open": func(t *testing.T, s *actor.ActorSystem) *sum {
		return openSum(t, startRemoting(t, s), "g", ownPort(t))
	},
	"Open, remoting": func(t *testing.T, s *actor.ActorSystem) *sum {
		defer startRemoting(t, s)
		return openSum(t, s, "g", ownPort(t))
	},
	"client, Open, remoting": func(t *testing.T, s *actor.ActorSystem) *sum {
		defer startRemoting(t, s)
		startLink(t, s)
		return openSum(t, s, "g", ownPort(t))
	},
	"Open, Close, Open, remoting": func(t *testing.T, s *actor.ActorSystem) *sum {
		defer startRemoting(t, s)
		check(t, openSum(t, s, "g", ownPort(t)).Close(patient(t)))
		return openSum(t, s, "g", ownPort(t))
	},
	"Attach, Open, remoting": func(t *testing.T, s *actor.ActorSystem) *sum {
		r, start := sharePort(t, s)
		defer start()
		check(t, r.Attach(s))
		return openSum(t, s, "g", raftactor.Options{Remote: r})
	},
	"remoting, Attach, Stop, Attach, Open": func(t *testing.T, s *actor.ActorSystem) *sum {
		r, start := sharePort(t, s)
		start()
		check(t, errors.Join(r.Attach(s), r.Stop(patient(t)), r.Attach(s)))
		return openSum(t, s, "g", raftactor.Options{Remote: r})
	},
}

func TestPIDsWorkEverywhereInEveryOrder(t *testing.T) {
	t.Parallel()
	for order, start := range startOrders {
		t.Run(order, func(t *testing.T) {
			if !proctest.IsAlone(t) {
				return
			}
			own, linked := newSystem(), newSystem()
			plain, both := startRemoting(t, newSystem()), startRemoting(t, newSystem())
			startLink(t, linked)
			startLink(t, both)
			v := start(t, own)
			increment(t, v)
			check(t, v.Snapshot(patient(t)))
			state, err := v.Status(patient(t))
			check(t, err)
			watchers := map[*probe]*actor.PID{}
			for _, pid := range []*actor.PID{
				v.PID(), actor.NewPID(v.PID().Address, "raft/g/0"),
				actor.NewPID(state.Address, "raft/g/1"), // as in Rejected.LeaderPid
				actor.NewPID(state.Address, "raft/g/0"), // as after Connect
			} {
				for _, s := range []*actor.ActorSystem{own, linked, plain, both} {
					if s == linked && pid.Address != state.Address {
						continue // a port of remoting needs remoting
					}
					p := newProbe(s)
					p.watch(t, pid)
					watchers[p] = pid
					subscribeAndStop(t, v, s, pid)
				}
			}
			check(t, v.Close(patient(t)))
			for p, want := range watchers {
				if got := expect[*actor.Terminated](t, p).Who; !got.Equal(want) {
					t.Errorf("got the end of %v, want %v", got, want)
				}
			}
		})
	}
}

func subscribeAndStop(t *testing.T, v *sum, s *actor.ActorSystem, pid *actor.PID) {
	t.Helper()
	p := newProbe(s)
	p.request(actor.NewPID(pid.Address, pid.Id), &raft.Subscribe{FromIndex: 1})
	expect[*raft.SubscriptionStarted](t, p)
	expect[*raft.Applied](t, p)
	s.Root.Stop(p.pid)
	awaitSubscribers(t, v, 0)
}

func TestAMemberWithoutAPortIsReachedByRemoting(t *testing.T) {
	if !proctest.IsAlone(t) {
		return
	}
	v := openSum(t, startRemoting(t, newSystem()), "g", raftactor.Options{})
	both := startRemoting(t, newSystem())
	startLink(t, both)
	newProbe(both).watch(t, v.PID())
}

func TestAPortOfRemotingIsNamedInTheError(t *testing.T) {
	if !proctest.IsAlone(t) {
		return
	}
	v, s := openSum(t, startRemoting(t, newSystem()), "g", ownPort(t)), newSystem()
	startLink(t, s)
	pid := actor.NewPID(v.PID().Address, v.PID().Id)
	client := raft.NewClient(s, pid)
	defer client.Close()
	_, err := client.Status(patient(t), pid)
	wantWords(t, err, "a port of Proto.Actor's remoting")
}

func TestRequestsKeepTLSAtAPortOfRemoting(t *testing.T) {
	if !proctest.IsAlone(t) {
		return
	}
	one, two := twoCertificates(t)
	own := startRemoting(t, newSystem(), remoting.Prepare)
	other := startRemoting(t, newSystem(), remoting.Prepare)
	var authorized atomic.Bool
	r, err := raftremote.Start(own, raftremote.Config{
		Listen: "127.0.0.1:0", TLS: loadTLS(one),
		Authorize: func(raftremote.Identity, raftremote.Request) error {
			authorized.Store(true)
			return nil
		},
	})
	check(t, err)
	t.Cleanup(func() { check(t, r.Stop(patient(t))) })
	v := openSum(t, own, "g", raftactor.Options{Remote: r})
	openSum(t, other, "h", raftactor.Options{Address: proxytest.FreeAddress(t), TLS: two})
	newProbe(other).watch(t, v.PID())
	if !authorized.Load() {
		t.Error("the request has bypassed the port with TLS")
	}
}

func TestAParentGetsThePIDOfSpawn(t *testing.T) {
	if !proctest.IsAlone(t) {
		return
	}
	s := newSystem()
	r, start := sharePort(t, s)
	check(t, r.Attach(s))
	parent := newProbe(s)
	s.Root.Send(parent.pid, func(ctx actor.Context) {
		pid, err := raft.Spawn(ctx, raft.Config{
			Group: "g", ID: 1, Members: []raft.Member{{ID: 1, Address: r.Address()}},
			Store: raft.NewMemoryStore(), Transport: r.Transport(),
		}, func() raft.Machine { return &counter{} })
		parent.got <- cmp.Or[any](err, pid)
	})
	pid := expect[*actor.PID](t, parent)
	start()
	s.Root.Stop(pid)
	got := expect[*actor.Terminated](t, parent).Who
	if !got.Equal(pid) || got.Address != r.Address() {
		t.Errorf("got %v, want %v at %s", got, pid, r.Address())
	}
	check(t, s.Root.StopFuture(parent.pid).Wait())
}

func TestASharedPortKeepsTheApplicationReachable(t *testing.T) {
	if !proctest.IsAlone(t) {
		return
	}
	s, both := newSystem(), startRemoting(t, newSystem())
	startLink(t, both)
	r, start := sharePort(t, s)
	check(t, r.Attach(s))
	start()
	hello, inbox := wrapperspb.String("hello"), newProbe(s)
	record := func(message any) {
		if m, ok := message.(*wrapperspb.StringValue); ok {
			inbox.got <- m
		}
	}
	s.EventStream.Subscribe(record)
	names := []string{
		"raft/notes", "raft/notes/today", "raft-x", "raft-x$1", "raft-client", "EndpointRegistry",
		"activator-pool", "deadletter-monitor", "eventstream-bridge",
	}
	for _, name := range names {
		props := actor.PropsFromFunc(func(ctx actor.Context) { record(ctx.Message()) })
		_, err := s.Root.SpawnNamed(props, name)
		check(t, err)
	}
	for _, from := range []*actor.ActorSystem{both, startRemoting(t, newSystem())} {
		for _, name := range append(names, "eventstream") {
			t.Log(name)
			from.Root.Send(actor.NewPID(s.Address(), name), hello)
			expect[*wrapperspb.StringValue](t, inbox)
		}
		check(t, r.Stop(patient(t))) // the second system connects after this
	}
}

func TestTheMembersPortReachesNoOtherActor(t *testing.T) {
	if !proctest.IsAlone(t) {
		return
	}
	own, o := startRemoting(t, newSystem()), ownPort(t)
	openSum(t, own, "g", o)
	hidden, sender := newProbe(own), newProbe(startRemoting(t, newSystem()))
	sender.request(actor.NewPID(o.Address, hidden.pid.Id), &raft.Propose{})
	sender.request(actor.NewPID(o.Address, "raft/g/1"), &actor.PoisonPill{})
	sender.watch(t, actor.NewPID(o.Address, "raft/g/1"))
	own.Root.Send(hidden.pid, "the first message")
	expect[string](t, hidden)
}
