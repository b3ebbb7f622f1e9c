package raftclustertest_test

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor"
	raftcluster "example.com/raftactor/cluster"
	"example.com/raftactor/cluster/example/topicstore"
	"example.com/raftactor/cluster/raftclustertest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/raftactortest"
)

// news counts the published messages that the subscribers of each sort have got.
type news struct{ ordinary, durable, forwarded, client atomic.Int64 }

func countIn(count *atomic.Int64) actor.ReceiveFunc {
	return func(ctx actor.Context) {
		if m, ok := ctx.Message().(*wrapperspb.StringValue); ok {
			if count.Add(1); ctx.Sender() != nil {
				ctx.Respond(m)
			}
		}
	}
}

// stateless returns the Props of a durable grain without a state.
func stateless(receive actor.ReceiveFunc) *actor.Props {
	return actor.PropsFromFunc(func(ctx actor.Context) {
		if _, ok := ctx.Message().(*actor.Started); ok {
			raftcluster.Keep(ctx, new(struct{}))
		}
		receive(ctx)
	})
}

// member returns a program whose topics have a store.
func (n *news) member(t *testing.T) raftactortest.Program[*cluster.Cluster] {
	forward := func(ctx actor.Context) {
		if m, ok := ctx.Message().(*wrapperspb.StringValue); ok {
			c := cluster.GetCluster(ctx.ActorSystem())
			if _, err := c.Request("ann", "behind a relay", m); err != nil {
				t.Error(err)
			}
		}
	}
	return func(
		_ context.Context, system *actor.ActorSystem, o raftactor.Options,
	) (*cluster.Cluster, error) {
		store, err := topicstore.Open(system, o)
		if err != nil {
			return nil, err
		}
		provider, err := raftcluster.New(raftcluster.Options{
			Raft: o, Durable: []string{"durable", "behind a relay"}, Partitions: 1,
		})
		if err != nil {
			return nil, err
		}
		kinds := cluster.WithKinds(store.Kind(system.Logger()),
			cluster.NewKind("ordinary", actor.PropsFromFunc(countIn(&n.ordinary))),
			cluster.NewKind("durable", stateless(countIn(&n.durable))),
			cluster.NewKind("relay", actor.PropsFromFunc(forward)),
			cluster.NewKind("behind a relay", stateless(countIn(&n.forwarded))))
		c := cluster.New(system, cluster.Configure("shop", nil, nil, remote.Configure("", 0),
			kinds, provider.Configure))
		return c, raftclustertest.Start(c)
	}
}

func TestATopicWithAStoreKeepsAnActorInAMember(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	const topics = 10
	raftactortest.Run(t, 3, new(news).member(t), func(t *testing.T, f *fleet) {
		var got atomic.Int64
		c := f.Process(1).App()
		for k := range topics {
			if _, err := c.SubscribeWithReceive(fmt.Sprint(k), countIn(&got)); err != nil {
				t.Fatal(err)
			}
		}
		publish := func() {
			for k := range topics {
				topic, text := fmt.Sprint(k), wrapperspb.String("news")
				if _, err := c.Publisher().Publish(t.Context(), topic, text); err != nil {
					t.Fatal(err)
				}
			}
			if time.Sleep(time.Second); got.Swap(0) != topics {
				t.Error("a topic has forgotten the subscriber")
			}
		}
		for _, p := range f.Processes()[1:] {
			p.Stop()
			publish()
			p.Start()
			f.AwaitReady()
			publish()
		}
	})
}

// adopting returns the program of a member that has had a number of the two deployments.
func adopting(
	deployments int, subscriber actor.ReceiveFunc,
) raftactortest.Program[*cluster.Cluster] {
	return func(
		_ context.Context, system *actor.ActorSystem, o raftactor.Options,
	) (*cluster.Cluster, error) {
		kinds := []*cluster.Kind{cluster.NewKind("subscriber", actor.PropsFromFunc(subscriber))}
		if deployments > 0 {
			store, err := topicstore.Open(system, o)
			if err != nil {
				return nil, err
			}
			if deployments > 1 {
				kinds = append(kinds, store.Kind(system.Logger()))
			}
		}
		provider, err := raftcluster.New(raftcluster.Options{Raft: o})
		if err != nil {
			return nil, err
		}
		c := cluster.New(system, cluster.Configure("shop", nil, nil, remote.Configure("", 0),
			cluster.WithKinds(kinds...), provider.Configure))
		return c, raftclustertest.Start(c)
	}
}

func TestTopicsWorkDuringTheTwoDeploymentsOfTheirStore(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	ignore := func(actor.Context) {}
	raftactortest.Run(t, 3, adopting(0, ignore), func(t *testing.T, f *fleet) {
		f.Add(adopting(0, ignore))
		f.AwaitReady()
		for _, deployment := range []int{1, 2} {
			for _, p := range f.Processes() { // the founders come first
				p.Stop()
				p.Install(adopting(deployment, ignore))
				p.Start()
				time.Sleep(10 * time.Second) // the shards spread
				for k := range 20 {
					topic, text := fmt.Sprint(k), wrapperspb.String("news")
					if _, err := p.App().Publisher().Publish(t.Context(), topic, text); err != nil {
						t.Fatalf("deployment %d of %v: %v", deployment, p, err)
					}
				}
			}
			f.AwaitReady()
		}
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
			time.Sleep(50 * time.Millisecond)
			count.Add(1)
			key := fmt.Sprint(m.Value, " to ", cluster.GetClusterIdentity(ctx).Identity)
			if _, isRepeated := deliveries.LoadOrStore(key, true); isRepeated {
				t.Errorf("the message %s has arrived twice", key)
			}
		}
	}
	raftactortest.Run(t, 3, adopting(2, slow), func(t *testing.T, f *fleet) {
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

func TestWhichSubscribersATopicWithAStoreKeeps(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	const topics = 5
	var got news
	raftactortest.Run(t, 3, got.member(t), func(t *testing.T, f *fleet) {
		client := f.Add(ordinary(raftcluster.Options{}, raftclustertest.StartClient)).App()
		pid := client.ActorSystem.Root.Spawn(actor.PropsFromFunc(countIn(&got.client)))
		inEachTopic := func(call func(topic string) (any, error)) {
			t.Helper()
			for k := range topics {
				if _, err := call(fmt.Sprint(k)); err != nil {
					t.Fatal(err)
				}
			}
		}
		subscribeClient := func(topic string) (any, error) {
			return client.SubscribeByPid(topic, pid)
		}
		expectNews := func(when string, inClient int64) {
			t.Helper()
			inEachTopic(func(topic string) (any, error) {
				return client.Publisher().Publish(t.Context(), topic, wrapperspb.String("news"))
			})
			time.Sleep(time.Second)
			counts := [...]int64{
				got.ordinary.Swap(0), got.durable.Swap(0), got.forwarded.Swap(0),
				got.client.Swap(0),
			}
			if want := [...]int64{topics, 0, topics, inClient}; counts != want {
				t.Errorf("%s: got %v for an ordinary grain, a durable one, one behind a relay "+
					"and a client, want %v", when, counts, want)
			}
		}
		for _, kind := range []string{"ordinary", "durable", "relay"} {
			grain := cluster.NewClusterIdentity("ann", kind)
			inEachTopic(func(topic string) (any, error) {
				return client.SubscribeByClusterIdentity(topic, grain)
			})
		}
		inEachTopic(subscribeClient)
		expectNews("at first", topics)
		for _, p := range f.Processes()[:3] {
			p.Stop()
			p.Start()
			f.AwaitReady()
		}
		time.Sleep(10 * time.Second) // the shards spread
		expectNews("after a rolling restart", 0)
		inEachTopic(subscribeClient)
		inEachTopic(subscribeClient)
		expectNews("after the client has subscribed again", topics)
	})
}
