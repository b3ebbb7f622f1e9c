package remotetest

import (
	"strings"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/proxytest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
	raftremote "example.com/raftactor/remote"
)

func TestTheSenderGetsTheReplyAndTheSubscriberTheStream(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		o, s := ownPort(t), w.System()
		v := openSum(t, w.System(), "g", o)
		sender, subscriber := newProbe(s), newProbe(s) // before their system has an address
		openSum(t, s, "h", ownPort(t))
		sender.request(actor.NewPID(o.Address, "raft/g/0"),
			&raft.Subscribe{Subscriber: subscriber.pid})
		expect[*raft.SubscriptionStarted](t, sender)
		expect[*raft.SubscriptionStarted](t, subscriber)
		increment(t, v)
		expect[*raft.Applied](t, subscriber)
		for range 2 { // also without a subscription
			sender.request(actor.NewPID(o.Address, "raft/g/1"),
				&raft.Unsubscribe{Subscriber: subscriber.pid})
			expect[*raft.SubscriptionEnded](t, sender)
			expect[*raft.SubscriptionEnded](t, subscriber)
		}
		sender.request(actor.NewPID(o.Address, "raft/x/1"),
			&raft.Subscribe{Subscriber: subscriber.pid})
		expect[*actor.DeadLetterResponse](t, sender)

		future := s.Root.RequestFuture(actor.NewPID(o.Address, "raft/g/1"), &raft.Subscribe{},
			patience)
		reply, err := future.Result()
		if _, ok := reply.(*raft.SubscriptionStarted); !ok {
			t.Errorf("a future got %T, %v, want SubscriptionStarted", reply, err)
		}
	})
}

func expectStopped(t *testing.T, p *probe, resume uint64) {
	t.Helper()
	want := &raft.SubscriptionEnded{Reason: raft.SubscriptionEnded_STOPPED, ResumeIndex: resume}
	if got := expect[*raft.SubscriptionEnded](t, p); !proto.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestSubscriptionsEndWithTheirConnection(t *testing.T) {
	t.Parallel()
	o, far := ownPort(t), newSystem()
	openSum(t, far, "g", o)
	increment(t, openSum(t, far, "h", o))
	for name, end := range map[string]func(*proxytest.Proxy, *raftremote.Remote){
		"lost":    func(p *proxytest.Proxy, _ *raftremote.Remote) { p.Cut() },
		"stopped": func(_ *proxytest.Proxy, r *raftremote.Remote) { _ = r.Stop(patient(t)) },
	} {
		t.Run(name, func(t *testing.T) {
			proxy, err := proxytest.New(o.Address)
			check(t, err)
			defer proxy.Close()
			s := newSystem()
			r, p := startLink(t, s), newProbe(s)
			p.request(actor.NewPID(proxy.Addr(), "raft/g/1"), &raft.Subscribe{FromIndex: 1})
			expect[*raft.SubscriptionStarted](t, p)
			applied := expect[*raft.Applied](t, p)
			p.request(actor.NewPID(proxy.Addr(), "raft/h/1"), &raft.Subscribe{})
			started := expect[*raft.SubscriptionStarted](t, p)
			end(proxy, r)
			expectStopped(t, p, applied.Index+1)
			expectStopped(t, p, started.PreviousIndex+1)
		})
	}
}

func TestTooLargeACommandEndsASubscription(t *testing.T) {
	t.Parallel()
	o, s := ownPort(t), newSystem()
	o.Limits.CommandBytesMax = 5 << 20
	v, err := raftactor.Open(newSystem(), "g", alone(o),
		func(*int, string) (int, error) { return 0, nil })
	check(t, err)
	defer v.Close(patient(t))
	for _, size := range []int{1, 4 << 20, 1} {
		_, err := v.Propose(patient(t), strings.Repeat("x", size))
		check(t, err)
	}
	startLink(t, s)
	p := newProbe(s)
	p.request(actor.NewPID(o.Address, "raft/g/1"),
		&raft.Subscribe{FromIndex: 1, CreditBytes: 8 << 20})
	expect[*raft.SubscriptionStarted](t, p)
	applied := expect[*raft.Applied](t, p)
	if got := expect[*raft.Rejected](t, p); got.Code != raft.Code_TOO_LARGE {
		t.Errorf("got %v, want TOO_LARGE", got)
	}
	end := expect[*raft.SubscriptionEnded](t, p)
	if end.Reason != raft.SubscriptionEnded_TOO_LARGE || end.ResumeIndex != applied.Index+1 {
		t.Errorf("got %v, want TOO_LARGE after index %d", end, applied.Index)
	}
}

func TestABacklogLargerThanTheQueueArrives(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	const count = 100
	far, s := newSystem(), newSystem()
	r, err := raftremote.Start(far,
		raftremote.Config{Listen: "127.0.0.1:0", Insecure: true, QueueBytesMax: 256 << 10})
	check(t, err)
	defer r.Stop(patient(t))
	v, err := raftactor.Open(far, "g", alone(raftactor.Options{Remote: r}),
		func(*int, string) (int, error) { return 0, nil })
	check(t, err)
	defer v.Close(patient(t))
	for range count {
		_, err := v.Propose(patient(t), strings.Repeat("x", 60<<10))
		check(t, err)
	}
	startLink(t, s)
	probes := []*probe{newProbe(s), newProbe(s), newProbe(s)}
	for _, p := range probes {
		p.request(actor.NewPID(r.Address(), "raft/g/1"), &raft.Subscribe{FromIndex: 1})
	}
	for _, p := range probes {
		expect[*raft.SubscriptionStarted](t, p)
		for range count {
			expect[*raft.Applied](t, p)
		}
	}
}
