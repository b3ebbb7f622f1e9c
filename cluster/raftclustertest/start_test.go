package raftclustertest_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/protobuf/types/known/durationpb"
	"google.golang.org/protobuf/types/known/emptypb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor"
	raftcluster "example.com/raftactor/cluster"
	"example.com/raftactor/cluster/raftclustertest"
	"example.com/raftactor/raftactortest"
)

const day = 24 * time.Hour

type fleet = raftactortest.Fleet[*cluster.Cluster]

// A bell is a durable grain that rings with a period, and keeps how late its rings have been.
type bell struct{ state rings }

type rings struct {
	Due    time.Time
	Period time.Duration
	Delays []time.Duration
}

func (b *bell) Receive(ctx actor.Context) {
	s := &b.state
	switch m := ctx.Message().(type) {
	case *actor.Started:
		raftcluster.Keep(ctx, s)
	case *durationpb.Duration:
		s.Period = m.AsDuration()
		s.Due = time.Now().Add(s.Period).UTC()
		raftcluster.SetReminder(ctx, raftcluster.Reminder{
			Name: "ring", At: s.Due, Period: s.Period, Message: &emptypb.Empty{},
		})
		ctx.Respond(&emptypb.Empty{})
	case *emptypb.Empty:
		s.Delays, s.Due = append(s.Delays, time.Since(s.Due)), s.Due.Add(s.Period)
	}
}

func bells() *cluster.Kind {
	return cluster.NewKind("bell", actor.PropsFromProducer(func() actor.Actor { return &bell{} }))
}

// ordinary returns the program of a member or a client. Its grains of the kind "token" answer
// their token.
func ordinary(
	o raftcluster.Options, start func(*cluster.Cluster) error,
) raftactortest.Program[*cluster.Cluster] {
	tokens := cluster.NewKind("token", actor.PropsFromFunc(func(ctx actor.Context) {
		if _, ok := ctx.Message().(*emptypb.Empty); ok {
			ctx.Respond(wrapperspb.UInt64(uint64(raftcluster.TokenOf(ctx))))
		}
	}))
	return func(
		_ context.Context, s *actor.ActorSystem, raft raftactor.Options,
	) (*cluster.Cluster, error) {
		o := o
		o.Raft = raft
		provider, err := raftcluster.New(o)
		if err != nil {
			return nil, err
		}
		c := cluster.New(s, cluster.Configure("shop", nil, nil, remote.Configure("127.0.0.1", 0),
			cluster.WithKinds(tokens), provider.Configure))
		return c, start(c)
	}
}

var member = ordinary(raftcluster.Options{}, raftclustertest.Start)

func tokenOf(t *testing.T, c *cluster.Cluster, grain string) uint64 {
	t.Helper()
	reply, err := c.Request(grain, "token", &emptypb.Empty{})
	if err != nil {
		t.Fatal(err)
	}
	return reply.(*wrapperspb.UInt64Value).Value
}

// ownerOf returns the process in which a grain runs, and one of the others.
func ownerOf(f *fleet, grain string) (owner, other *raftactortest.Process[*cluster.Cluster]) {
	address := f.Process(1).App().Get(grain, "token").Address
	for _, p := range f.Processes() {
		if p.App().ActorSystem.Address() == address {
			owner = p
		} else {
			other = p
		}
	}
	return owner, other
}

func TestRemindersArriveOnTimeWhileAMonthPasses(t *testing.T) {
	for name, c := range map[string]struct {
		processes int
		disturb   func(*fleet)
	}{
		"one process":     {1, func(*fleet) {}},
		"three processes": {3, func(*fleet) {}},
		"after a kill":    {3, func(f *fleet) { f.Process(3).Kill() }},
		"during a cut":    {3, func(f *fleet) { f.Process(3).Cut() }},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			program := raftclustertest.Durable(bells())
			raftactortest.Run(t, c.processes, program, func(t *testing.T, f *fleet) {
				const count = 5
				caller := f.Process(1).App()
				for k := range count {
					_, err := caller.Request(fmt.Sprint(k), "bell", durationpb.New(7*day))
					if err != nil {
						t.Fatal(err)
					}
				}
				c.disturb(f)
				f.Advance(30 * day)
				var delays []time.Duration
				provider := raftclustertest.ProviderOf(caller)
				for g, err := range raftcluster.Grains[rings](t.Context(), provider, "bell") {
					if err != nil {
						t.Fatal(err)
					}
					delays = append(delays, g.State.Delays...)
				}
				if len(delays) != 4*count || slices.Min(delays) < 0 ||
					slices.Max(delays) > time.Second {
					t.Errorf("got the delays %v, want %d of under a second", delays, 4*count)
				}
			})
		})
	}
}

func TestAnOrdinaryGrainKeepsItsLeaseWhileTimePasses(t *testing.T) {
	t.Parallel()
	raftactortest.Run(t, 3, member, func(t *testing.T, f *fleet) {
		time.Sleep(time.Minute) // the shards spread
		before := tokenOf(t, f.Process(1).App(), "ann")
		f.Advance(day)
		for _, p := range f.Processes() {
			problems := raftclustertest.ProviderOf(p.App()).Status(t.Context()).Problems
			if got := tokenOf(t, p.App(), "ann"); got != before || len(problems) > 0 {
				t.Errorf("%v: got the token %d and %q, want %d", p, got, problems, before)
			}
		}
	})
}

func TestAGrainMovesAwayFromAProcessWithAFault(t *testing.T) {
	type process = raftactortest.Process[*cluster.Cluster]
	for name, c := range map[string]struct {
		options raftcluster.Options
		fault   func(*process)
		within  time.Duration
	}{
		"kill": {fault: (*process).Kill, within: 6 * time.Second},
		"stop": {fault: (*process).Stop},
		"cut":  {fault: func(p *process) { p.Cut() }, within: 8 * time.Second},
		"a refused connection": {
			raftcluster.Options{TakeOverWhenRefused: true}, (*process).Kill, 2 * time.Second,
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			program := ordinary(c.options, raftclustertest.Start)
			raftactortest.Run(t, 3, program, func(t *testing.T, f *fleet) {
				time.Sleep(10 * time.Second)
				owner, other := ownerOf(f, "ann")
				before := tokenOf(t, other.App(), "ann")
				c.fault(owner)
				time.Sleep(c.within)
				start := time.Now()
				got := tokenOf(t, other.App(), "ann")
				if took := time.Since(start); got <= before || took > time.Second {
					t.Errorf("got the token %d after %v, want one above %d", got, took, before)
				}
			})
		})
	}
}

func TestAClientCallsGrains(t *testing.T) {
	t.Parallel()
	raftactortest.Run(t, 1, member, func(t *testing.T, f *fleet) {
		client := f.Add(ordinary(raftcluster.Options{}, raftclustertest.StartClient))
		want := tokenOf(t, f.Process(1).App(), "ann")
		for _, step := range []func(){
			func() { f.Advance(day) },
			func() { client.Stop(); client.Start() },
		} {
			step()
			if got := tokenOf(t, client.App(), "ann"); got != want {
				t.Errorf("got the token %d, want %d", got, want)
			}
		}
	})
}

func TestAWatcherLearnsOfTheEndOfAnActorOrItsProcess(t *testing.T) {
	t.Parallel()
	raftactortest.Run(t, 2, member, func(t *testing.T, f *fleet) {
		here, there := f.Process(1).App().ActorSystem, f.Process(2).App().ActorSystem
		spawn := func() *actor.PID {
			pid := there.Root.Spawn(actor.PropsFromFunc(func(actor.Context) {}))
			return actor.NewPID(pid.Address, pid.Id) // as it would arrive in a message
		}
		stopped, lost, ends := spawn(), spawn(), make(chan *actor.Terminated, 3)
		here.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
			switch m := ctx.Message().(type) {
			case *actor.Started:
				ctx.Watch(stopped)
				ctx.Watch(lost)
				ctx.Stop(stopped)
			case *actor.Terminated:
				ends <- m
			}
		}))
		if got := <-ends; got.Who.Id != stopped.Id {
			t.Errorf("got the end of %v, want that of %v", got.Who, stopped)
		}
		f.Process(2).Kill()
		time.Sleep(time.Second)
		if got := <-ends; got.Who.Id != lost.Id || len(ends) > 0 {
			t.Errorf("got the end of %v and %d more, want that of %v", got.Who, len(ends), lost)
		}
	})
}

func TestPubSubReachesAnotherProcess(t *testing.T) {
	t.Parallel()
	raftactortest.Run(t, 2, member, func(t *testing.T, f *fleet) {
		time.Sleep(10 * time.Second)
		var received atomic.Int64
		for _, p := range f.Processes() {
			_, err := p.App().SubscribeWithReceive("news", func(ctx actor.Context) {
				if m, ok := ctx.Message().(*wrapperspb.Int64Value); ok {
					received.Add(m.Value)
				}
			})
			if err != nil {
				t.Fatal(err)
			}
		}
		_, err := f.Process(1).App().Publisher().Publish(t.Context(), "news", wrapperspb.Int64(1))
		if time.Sleep(time.Second); err != nil || received.Load() != 2 {
			t.Errorf("got %v and %d messages, want 2", err, received.Load())
		}
	})
}

func TestAMisuseIsNamed(t *testing.T) {
	t.Parallel()
	raftactortest.Run(t, 1, member, func(t *testing.T, f *fleet) {
		config := cluster.Configure("shop", nil, nil, remote.Configure("127.0.0.1", 0))
		started := f.Process(1).App()
		for want, c := range map[string]*cluster.Cluster{
			"raftactortest.Program": {ActorSystem: actor.NewActorSystem(), Config: config},
			"Provider.Configure":    {ActorSystem: started.ActorSystem, Config: config},
			"a cluster already":     started,
		} {
			if err := raftclustertest.Start(c); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want %q", err, want)
			}
		}
	})
}

// Package raftactortest turns this panic into advice.
func TestStartMemberOpensNoPort(t *testing.T) {
	t.Parallel()
	program := ordinary(raftcluster.Options{}, func(c *cluster.Cluster) error {
		if port := c.Config.RemoteConfig.Port; port != -1 {
			return fmt.Errorf("remoting would listen on port %d", port)
		}
		return raftclustertest.Start(c)
	})
	raftactortest.Run(t, 1, program, func(*testing.T, *fleet) {})
}
