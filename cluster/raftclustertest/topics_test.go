package raftclustertest_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor"
	raftcluster "example.com/raftactor/cluster"
	"example.com/raftactor/cluster/raftclustertest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/raftactortest"
)

// topicCount is so large that each process has some of the topics.
const topicCount = 12

var client = ordinary(raftcluster.Options{}, raftclustertest.StartClient)

// An audience counts the published messages that its actors have got.
type audience struct{ atomic.Int64 }

func (a *audience) receive(ctx actor.Context) {
	if _, ok := ctx.Message().(*wrapperspb.StringValue); ok {
		a.Add(1)
	}
}

func (a *audience) spawn(t *testing.T, c *cluster.Cluster) *actor.PID {
	t.Helper()
	pid, err := c.ActorSystem.Root.SpawnNamed(actor.PropsFromFunc(a.receive), "listener")
	if err != nil {
		t.Fatal(err)
	}
	return pid
}

func (a *audience) expect(t *testing.T, when string, want int64) {
	t.Helper()
	if got := a.Swap(0); got != want {
		t.Errorf("%s: got %d messages, want %d", when, got, want)
	}
}

func kindOf(name string, receive actor.ReceiveFunc) *cluster.Kind {
	return cluster.NewKind(name, actor.PropsFromFunc(receive))
}

// withKinds returns the program of a member in which only the kind "bell" is durable.
func withKinds(kinds ...*cluster.Kind) raftactortest.Program[*cluster.Cluster] {
	return func(
		_ context.Context, system *actor.ActorSystem, o raftactor.Options,
	) (*cluster.Cluster, error) {
		options := raftcluster.Options{Raft: o, Partitions: 1}
		for _, kind := range kinds {
			if kind.Kind == "bell" {
				options.Durable = []string{kind.Kind}
			}
		}
		provider, err := raftcluster.New(options)
		if err != nil {
			return nil, err
		}
		c := cluster.New(system, cluster.Configure("shop", nil, nil, remote.Configure("", 0),
			provider.Configure, cluster.WithKinds(kinds...)))
		return c, raftclustertest.Start(c)
	}
}

func inEachTopic[A, R any](
	t *testing.T, call func(string, A, ...cluster.GrainCallOption) (R, error), argument A,
) {
	t.Helper()
	for k := range topicCount {
		if _, err := call(fmt.Sprint(k), argument); err != nil {
			t.Fatal(err)
		}
	}
}

// publish publishes one message in each topic, and waits for the deliveries.
func publish(t *testing.T, c *cluster.Cluster) {
	t.Helper()
	for k := range topicCount {
		_, err := c.Publisher().Publish(t.Context(), fmt.Sprint(k), wrapperspb.String("news"))
		if err != nil {
			t.Fatal(err)
		}
	}
	time.Sleep(time.Second)
}

func TestATopicKeepsItsSubscribers(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	for name, event := range map[string]func(*fleet){
		"a rolling restart": func(f *fleet) {
			for _, p := range f.Processes()[:3] {
				p.Stop()
				p.Start()
				f.AwaitReady()
			}
		},
		"a crash of all founders": func(f *fleet) {
			for _, p := range f.Processes()[:3] {
				p.Kill()
			}
			for _, p := range f.Processes()[:3] {
				p.Start()
			}
		},
		"a new bootstrap of the group": func(f *fleet) {
			for _, p := range f.Processes()[:3] {
				p.Kill()
				p.Wipe()
			}
			for _, p := range f.Processes()[:3] {
				p.Start()
			}
		},
		"a partition of the subscribers": func(f *fleet) {
			for _, p := range f.Processes()[3:] {
				p.Cut()
			}
			time.Sleep(3 * time.Minute)
			for _, p := range f.Processes()[3:] {
				p.Heal()
			}
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var grain, former, inMember, inClient audience
			program := withKinds(kindOf("mailer", grain.receive), kindOf("former", former.receive))
			raftactortest.Run(t, 3, program, func(t *testing.T, f *fleet) {
				m, c := f.Add(program).App(), f.Add(client).App()
				f.AwaitReady()
				staying := cluster.NewClusterIdentity("a", "mailer")
				leaving := cluster.NewClusterIdentity("a", "former")
				inEachTopic(t, c.SubscribeByClusterIdentity, staying)
				inEachTopic(t, c.SubscribeByClusterIdentity, leaving)
				inEachTopic(t, c.UnsubscribeByClusterIdentity, leaving)
				inEachTopic(t, c.SubscribeByPid, inMember.spawn(t, m)) // not by its own process
				pid := inClient.spawn(t, c)
				inEachTopic(t, c.SubscribeByPid, pid)
				inEachTopic(t, c.SubscribeByPid, pid)
				event(f)
				time.Sleep(time.Minute)
				f.AwaitReady()
				publish(t, c)
				grain.expect(t, "a grain", topicCount)
				former.expect(t, "a grain that has unsubscribed", 0)
				inMember.expect(t, "an actor in a member", topicCount)
				inClient.expect(t, "an actor in a client", topicCount)
			})
		})
	}
}

// The founders are no quorum of the last voters, so they bootstrap the group again.
func TestSubscriptionsOutlastAFullStopAfterWhichOnlyTheFoundersReturn(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	var got audience
	program := withKinds(kindOf("mailer", got.receive))
	raftactortest.Run(t, 3, program, func(t *testing.T, f *fleet) {
		f.Add(program)
		f.Add(program)
		f.AwaitReady()
		inEachTopic(t, f.Process(1).App().SubscribeByClusterIdentity,
			cluster.NewClusterIdentity("a", "mailer"))
		for _, p := range f.Processes() {
			p.Stop()
		}
		for _, p := range f.Processes()[:3] {
			p.Start()
		}
		time.Sleep(time.Minute)
		publish(t, f.Process(1).App())
		got.expect(t, "a grain", topicCount)
	})
}

func TestANewProcessDoesNotInheritTheSubscriptionsOfItsAddress(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	raftactortest.Run(t, 3, member, func(t *testing.T, f *fleet) {
		for _, p := range []*raftactortest.Process[*cluster.Cluster]{f.Process(3), f.Add(client)} {
			var got audience
			inEachTopic(t, p.App().SubscribeByPid, got.spawn(t, p.App()))
			p.Kill()
			p.Start()
			f.AwaitReady()
			pid := got.spawn(t, p.App())
			publish(t, f.Process(1).App())
			got.expect(t, "a different actor with the same PID", 0)
			inEachTopic(t, p.App().SubscribeByPid, pid)
			publish(t, f.Process(1).App())
			got.expect(t, "after its own subscription", topicCount)
		}
	})
}

func TestASubscriptionThatWouldGetNothingIsRefused(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	raftactortest.Run(t, 1, withKinds(bells()), func(t *testing.T, f *fleet) {
		c := f.Add(client).App()
		grain := func(kind string) error {
			_, err := c.SubscribeByClusterIdentity("news", cluster.NewClusterIdentity("a", kind))
			return err
		}
		byPID := func(pid *actor.PID) error {
			_, err := c.SubscribeByPid("news", pid)
			return err
		}
		gone := f.Add(client)
		elsewhere := new(audience).spawn(t, gone.App())
		gone.Kill()
		for want, err := range map[string]error{
			"subscribe an ordinary grain": grain("bell"),
			"add it to cluster.WithKinds": grain("misspelt"),
			"the subscriber has stopped":  byPID(c.ActorSystem.NewLocalPID("stopped")),
			"the subscriber is missing":   byPID(nil),
			"that remoting reaches":       byPID(actor.NewPID(elsewhere.Address, elsewhere.Id)),
		} {
			if !errors.Is(err, raftcluster.ErrNotDelivered) || errors.Is(err, actor.ErrTimeout) ||
				!strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want ErrNotDelivered with %q", err, want)
			}
		}
	})
}

func TestTheSubscriptionsThatComeClosestToARefusalWork(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	var got audience
	subscribesInItsStart := func(ctx actor.Context) {
		if m, ok := ctx.Message().(*cluster.ClusterInit); ok {
			_, byIdentity := m.Cluster.SubscribeByClusterIdentity("0", m.Identity)
			_, byPID := m.Cluster.SubscribeByPid("1", ctx.Self())
			if err := errors.Join(byIdentity, byPID); err != nil {
				t.Error(err)
			}
		}
		got.receive(ctx)
	}
	raftactortest.Run(t, 3, member, func(t *testing.T, f *fleet) {
		only := f.Add(withKinds(kindOf("mailer", got.receive),
			kindOf("eager", subscribesInItsStart)))
		f.AwaitReady()
		c := f.Process(1).App()
		c.Get("a", "eager")
		time.Sleep(time.Second)
		publish(t, c)
		got.expect(t, "a grain that subscribes in its start", 2)

		only.Stop()
		subscribed := make(chan error)
		go func() {
			_, err := c.SubscribeByClusterIdentity("2", cluster.NewClusterIdentity("a", "mailer"))
			subscribed <- err
		}()
		only.Start()
		if err := <-subscribed; err != nil {
			t.Errorf("while the only process with the kind restarts: %v", err)
		}

		early := got.spawn(t, c)
		inEachTopic(t, c.SubscribeByPid, actor.NewPID("nonhost", early.Id))
		only.Stop()
		publish(t, c)
		got.expect(t, "an actor from before the start of remoting", topicCount)
	})
}

func TestAGrainWhoseKindIsAbsentDelaysNoPublisherAndStaysSubscribed(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	var got audience
	raftactortest.Run(t, 3, member, func(t *testing.T, f *fleet) {
		only, c := f.Add(withKinds(kindOf("mailer", got.receive))), f.Process(1).App()
		f.AwaitReady()
		inEachTopic(t, c.SubscribeByClusterIdentity, cluster.NewClusterIdentity("a", "mailer"))
		only.Kill()
		for _, pause := range []time.Duration{10 * time.Second, time.Minute} {
			time.Sleep(pause)
			began := time.Now()
			if publish(t, c); time.Since(began) > 2*time.Second {
				t.Errorf("publishing took %v", time.Since(began))
			}
		}
		only.Start()
		f.AwaitReady()
		time.Sleep(10 * time.Second)
		publish(t, c)
		got.expect(t, "after the return of the kind", topicCount)
	})
}

func TestAProgramKeepsItsOwnKindOfTopics(t *testing.T) {
	t.Parallel()
	var got audience
	own := kindOf(cluster.TopicActorKind, func(ctx actor.Context) {
		if _, ok := ctx.Message().(*cluster.SubscribeRequest); ok {
			got.Add(1)
			ctx.Respond(&cluster.SubscribeResponse{})
		}
	})
	raftactortest.Run(t, 1, withKinds(own), func(t *testing.T, f *fleet) {
		inEachTopic(t, f.Process(1).App().SubscribeByClusterIdentity,
			cluster.NewClusterIdentity("a", "only the own kind knows"))
		got.expect(t, "the own kind", topicCount)
	})
}

func TestATopicDeliversAtMostOnceAtAGracefulStop(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	const subscribers, messages = 12, 100
	var deliveries sync.Map
	var count atomic.Int64
	slow := func(ctx actor.Context) {
		if m, ok := ctx.Message().(*wrapperspb.Int64Value); ok {
			time.Sleep(200 * time.Millisecond) // all messages take twice DrainTimeout
			count.Add(1)
			key := fmt.Sprint(m.Value, " to ", cluster.GetClusterIdentity(ctx).Identity)
			if _, isRepeated := deliveries.LoadOrStore(key, true); isRepeated {
				t.Errorf("the message %s has arrived twice", key)
			}
		}
	}
	raftactortest.Run(t, 3, withKinds(kindOf("subscriber", slow)), func(t *testing.T, f *fleet) {
		time.Sleep(5 * time.Second)
		c := f.Process(1).App()
		for k := range subscribers {
			grain := cluster.NewClusterIdentity(fmt.Sprint(k), "subscriber")
			if _, err := c.SubscribeByClusterIdentity("news", grain); err != nil {
				t.Fatal(err)
			}
		}
		for k := range int64(messages) {
			_, err := c.Publisher().Publish(t.Context(), "news", wrapperspb.Int64(k))
			if err != nil {
				t.Fatal(err)
			}
		}
		f.Process(2).Stop()
		f.Process(2).Start()
		f.AwaitReady()
		f.Process(3).Stop()
		time.Sleep(time.Minute)
		if got := count.Load(); got == 0 || got == subscribers*messages {
			t.Errorf("got %d of %d deliveries, want a part", got, subscribers*messages)
		}
	})
}

func TestADurableGrainAndItsChildCanSubscribeByTheirPIDs(t *testing.T) {
	var got audience
	results := make(chan error, 2)
	bell := kindOf("bell", func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			raftcluster.Keep(ctx, new(struct{}))
		case *wrapperspb.StringValue:
			if m.Value != "subscribe" {
				got.receive(ctx)
				return
			}
			child := ctx.Spawn(actor.PropsFromFunc(got.receive))
			for _, pid := range []*actor.PID{ctx.Self(), child} {
				_, err := cluster.GetCluster(ctx.ActorSystem()).SubscribeByPid("0", pid)
				results <- err
			}
			ctx.Respond(m)
		}
	})
	raftactortest.Run(t, 1, withKinds(bell), func(t *testing.T, f *fleet) {
		_, err := f.Process(1).App().Request("a/b", "bell", wrapperspb.String("subscribe"))
		if err != nil {
			t.Fatal(err)
		}
		if own, child := <-results, <-results; own != nil || child != nil {
			t.Fatalf("got %v and %v, want no errors", own, child)
		}
		publish(t, f.Process(1).App())
		got.expect(t, "after the subscriptions", 2)
	})
}

func TestTheChangesOfASubscriberKeepTheirOrderIfItDoesNotWait(t *testing.T) {
	raftactortest.Run(t, 1, withKinds(), func(t *testing.T, f *fleet) {
		var got audience
		c := f.Process(1).App()
		subscriber := &cluster.SubscriberIdentity{
			Identity: &cluster.SubscriberIdentity_Pid{Pid: got.spawn(t, c)},
		}
		var awaits []func() error
		for k := range topicCount {
			topic := c.Get(fmt.Sprint(k), cluster.TopicActorKind)
			for _, change := range []proto.Message{
				&cluster.SubscribeRequest{Subscriber: subscriber},
				&cluster.UnsubscribeRequest{Subscriber: subscriber},
			} {
				reply := c.ActorSystem.Root.RequestFuture(topic, change, time.Minute)
				awaits = append(awaits, reply.Wait)
			}
		}
		for _, await := range awaits {
			if err := await(); err != nil {
				t.Fatal(err)
			}
		}
		publish(t, c)
		got.expect(t, "after the unsubscription", 0)
	})
}
