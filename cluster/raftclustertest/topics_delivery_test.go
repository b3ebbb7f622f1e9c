package raftclustertest_test

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	raftcluster "example.com/raftactor/cluster"
	"example.com/raftactor/cluster/raftclustertest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/raftactortest"
)

// A journal records the numbers that each subscriber has handled.
type journal struct {
	mu      sync.Mutex
	numbers map[string][]int64
}

// receiver returns a subscriber that calls work for each number. A grain records the number under
// its identity, and an actor under its ID.
func (j *journal) receiver(work func()) actor.ReceiveFunc {
	return func(ctx actor.Context) {
		m, ok := ctx.Message().(*wrapperspb.Int64Value)
		if !ok {
			return
		}
		work()
		name := ctx.Self().Id
		if strings.HasPrefix(name, "grain/") {
			name = cluster.GetClusterIdentity(ctx).Identity
		}
		j.mu.Lock()
		defer j.mu.Unlock()
		if j.numbers == nil {
			j.numbers = map[string][]int64{}
		}
		j.numbers[name] = append(j.numbers[name], m.Value)
	}
}

func (j *journal) of(name string) []int64 {
	j.mu.Lock()
	defer j.mu.Unlock()
	return slices.Clone(j.numbers[name])
}

// expect checks that a subscriber has handled exactly the numbers below count, in order.
func (j *journal) expect(t *testing.T, name string, count int) {
	t.Helper()
	got := j.of(name)
	for k, number := range got {
		if number != int64(k) {
			t.Errorf("%s: got %d as message %d", name, number, k)
			return
		}
	}
	if len(got) != count {
		t.Errorf("%s: got %d messages, want %d", name, len(got), count)
	}
}

func atOnce() {}

func taking(d time.Duration) func() { return func() { time.Sleep(d) } }

func subscribeActor(
	t *testing.T, c *cluster.Cluster, name string, receive actor.ReceiveFunc,
) *actor.PID {
	t.Helper()
	pid, err := c.ActorSystem.Root.SpawnNamed(actor.PropsFromFunc(receive), name)
	if err == nil {
		_, err = c.SubscribeByPid("news", pid)
	}
	if err != nil {
		t.Fatal(err)
	}
	return pid
}

func subscribeGrain(t *testing.T, c *cluster.Cluster, kind, identity string) {
	t.Helper()
	_, err := c.SubscribeByClusterIdentity("news", cluster.NewClusterIdentity(identity, kind))
	if err != nil {
		t.Fatal(err)
	}
}

// publishNumbers publishes count numbers as one batch.
func publishNumbers(t *testing.T, c *cluster.Cluster, first, count int) {
	t.Helper()
	batch := &cluster.PubSubBatch{}
	for k := range count {
		batch.Envelopes = append(batch.Envelopes, wrapperspb.Int64(int64(first+k)))
	}
	if _, err := c.Publisher().PublishBatch(t.Context(), "news", batch); err != nil {
		t.Error(err)
	}
}

func lossesOf(t *testing.T, f *fleet) (losses []string) {
	for _, p := range f.Processes() {
		for _, problem := range raftclustertest.ProviderOf(p.App()).Status(t.Context()).Problems {
			if strings.Contains(problem, "have missed") {
				losses = append(losses, problem)
			}
		}
	}
	return losses
}

func TestASlowSubscriberDelaysOnlyItself(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	raftactortest.Run(t, 1, withKinds(), func(t *testing.T, f *fleet) {
		const count = 10
		var got journal
		resumed := make(chan struct{})
		hang, slow := func() { <-resumed }, taking(2*time.Second)
		m := f.Add(withKinds(
			kindOf("fast", got.receiver(atOnce)), kindOf("slow", got.receiver(slow)),
			kindOf("hanging", got.receiver(hang)),
			cluster.NewKind("unborn", actor.PropsFromProducer(func() actor.Actor {
				hang()
				return got.receiver(atOnce)
			})))).App()
		c := f.Add(client).App()
		f.AwaitReady()
		fast, late := []string{"fast"}, []string{"slow", "hanging", "unborn"}
		for _, kind := range slices.Concat(fast, late) {
			subscribeGrain(t, c, kind, kind)
		}
		for where, c := range map[string]*cluster.Cluster{"member": m, "client": c} {
			subscribeActor(t, c, "fast "+where, got.receiver(atOnce))
			subscribeActor(t, c, "slow "+where, got.receiver(slow))
			subscribeActor(t, c, "hanging "+where, got.receiver(hang))
			c.ActorSystem.Root.Stop(subscribeActor(t, c, "dead", got.receiver(atOnce)))
			fast, late = append(fast, "fast "+where), append(late, "slow "+where, "hanging "+where)
		}
		for k := range count {
			publishNumbers(t, c, k, 1)
			time.Sleep(100 * time.Millisecond)
			for _, name := range fast {
				got.expect(t, name, k+1)
			}
		}
		time.Sleep(10 * time.Second)
		close(resumed)
		time.Sleep(20 * time.Second)
		for _, name := range late {
			got.expect(t, name, count)
		}
		if losses := lossesOf(t, f); losses != nil {
			t.Errorf("got the problems %q, want none", losses)
		}
	})
}

func TestTheBacklogOfASubscriberIsBoundedAndItsLossesAreReported(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	const limit, size = 1 << 16, 1 << 13
	for name, subscribe := range map[string]func(*testing.T, *cluster.Cluster, actor.ReceiveFunc){
		"actor": func(t *testing.T, c *cluster.Cluster, receive actor.ReceiveFunc) {
			subscribeActor(t, c, "hanging", receive)
		},
		"grain": func(t *testing.T, c *cluster.Cluster, _ actor.ReceiveFunc) {
			subscribeGrain(t, c, "reader", "hanging")
		},
	} {
		t.Run(name, func(t *testing.T) {
			var got journal
			var resumed chan struct{}
			hanging := got.receiver(func() { <-resumed })
			program := withKinds(kindOf("reader", hanging))
			raftactortest.Run(t, 1, program, func(t *testing.T, f *fleet) {
				resumed = make(chan struct{})
				c := f.Process(1).App()
				subscribe(t, c, hanging)
				subscribeActor(t, c, "fast", got.receiver(atOnce))
				for first := 0; first <= limit; first += size {
					publishNumbers(t, c, first, size)
					time.Sleep(10 * time.Second)
				}
				got.expect(t, "fast", limit+size)
				want := fmt.Sprintf(`%d messages of topics, most recently the %s "hanging"`,
					size, name)
				if losses := fmt.Sprint(lossesOf(t, f)); !strings.Contains(losses, want) {
					t.Errorf("got the problems %s, want %q", losses, want)
				}

				close(resumed)
				time.Sleep(time.Minute)
				publishNumbers(t, c, limit, 1)
				time.Sleep(time.Second)
				got.expect(t, "hanging", limit+1)
				if losses := lossesOf(t, f); losses != nil {
					t.Errorf("got the problems %q after the recovery, want none", losses)
				}
			})
		})
	}
}

func TestSubscribersKeepTheirOrderAndTheirMessagesInARollingRestart(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	const grains = 6
	var got journal
	program := withKinds(kindOf("fast", got.receiver(atOnce)),
		kindOf("slow", got.receiver(taking(40*time.Millisecond))))
	raftactortest.Run(t, 3, program, func(t *testing.T, f *fleet) {
		c := f.Add(client).App()
		f.AwaitReady()
		for k := range grains {
			subscribeGrain(t, c, "fast", fmt.Sprint("fast", k))
			subscribeGrain(t, c, "slow", fmt.Sprint("slow", k))
		}
		subscribeActor(t, c, "actor", got.receiver(atOnce))
		restarted, published := make(chan struct{}), make(chan int)
		go func() {
			for count := 0; ; count++ {
				select {
				case <-restarted:
					published <- count
					return
				case <-time.After(20 * time.Millisecond):
					publishNumbers(t, c, count, 1)
				}
			}
		}()
		for _, p := range f.Processes()[:3] {
			p.Stop()
			p.Start()
			f.AwaitReady()
			time.Sleep(3 * time.Second)
		}
		close(restarted)
		count := <-published
		time.Sleep(time.Minute)
		got.expect(t, "actor", count)
		for k := range grains {
			got.expect(t, fmt.Sprint("fast", k), count)
			// A slow grain may miss messages when it moves.
			slow := got.of(fmt.Sprint("slow", k))
			if !slices.IsSorted(slow) || len(slices.Compact(slices.Clone(slow))) != len(slow) ||
				!slices.Contains(slow, int64(count-1)) {
				t.Errorf("got %v, want ascending numbers up to %d", slow, count-1)
			}
		}
	})
}

func TestATopicAnswersEachOfTheBatchesThatItJoins(t *testing.T) {
	t.Parallel()
	raftactortest.Run(t, 1, withKinds(), func(t *testing.T, f *fleet) {
		const count = 200
		var got journal
		c := f.Process(1).App()
		subscribeActor(t, c, "reader", got.receiver(atOnce))
		topic := c.Get("news", cluster.TopicActorKind)
		var awaits []func() error
		for k := range int64(count) {
			batch := &cluster.PubSubBatch{Envelopes: []proto.Message{wrapperspb.Int64(k)}}
			reply := c.ActorSystem.Root.RequestFuture(topic, batch, time.Minute)
			awaits = append(awaits, reply.Wait)
		}
		c.ActorSystem.Root.Poison(topic)
		for _, await := range awaits {
			if err := await(); err != nil {
				t.Fatal(err)
			}
		}
		time.Sleep(time.Second)
		got.expect(t, "reader", count)
	})
}

func TestAnActorDoesNotInheritTheBacklogOfItsName(t *testing.T) {
	t.Parallel()
	raftactortest.Run(t, 1, withKinds(), func(t *testing.T, f *fleet) {
		var former, got journal
		c := f.Process(1).App()
		pid := subscribeActor(t, c, "reader", former.receiver(taking(time.Second)))
		publishNumbers(t, c, 100, 100)
		time.Sleep(time.Second)
		if err := c.ActorSystem.Root.StopFuture(pid).Wait(); err != nil {
			t.Fatal(err)
		}
		subscribeActor(t, c, "reader", got.receiver(atOnce))
		publishNumbers(t, c, 0, 1)
		time.Sleep(200 * time.Millisecond)
		got.expect(t, "reader", 1)
	})
}

// A durable grain has a mailbox of its own kind, which must answer the batches, too.
func TestADurableGrainGetsMoreMessagesThanItsBacklogHolds(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	const count = 70
	var got audience
	bell := kindOf("bell", func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			raftcluster.Keep(ctx, new(struct{}))
		case *wrapperspb.BoolValue:
			_, err := cluster.GetCluster(ctx.ActorSystem()).SubscribeByPid("news", ctx.Self())
			ctx.Respond(wrapperspb.Bool(m.Value && err == nil))
		}
		got.receive(ctx)
	})
	raftactortest.Run(t, 1, withKinds(bell), func(t *testing.T, f *fleet) {
		c, subscribed := f.Process(1).App(), wrapperspb.Bool(true)
		reply, err := c.Request("a", "bell", subscribed)
		if err != nil || !proto.Equal(reply.(proto.Message), subscribed) {
			t.Fatalf("got %v and %v, want a subscription", reply, err)
		}
		large := wrapperspb.String(strings.Repeat("x", 1<<20))
		for range count {
			if _, err := c.Publisher().Publish(t.Context(), "news", large); err != nil {
				t.Fatal(err)
			}
			time.Sleep(100 * time.Millisecond)
		}
		got.expect(t, "the grain", count)
	})
}
