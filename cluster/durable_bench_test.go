package raftcluster

import (
	"context"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/proxytest"
)

// BenchmarkDurable counts the allocations of a call, in its caller and in its grain's process. The
// cluster has one member and one partition, so that 64 callers share the cost of a commit.
// cluster/bench/durable measures the time.
func BenchmarkDurable(b *testing.B) {
	list := "1=" + proxytest.FreeAddress(b)
	member := newCounterCluster(b, Options{
		Durable: []string{"counter"}, Partitions: 1,
		Raft: raftactor.Options{ID: 1, Founders: list, Dir: b.TempDir(), Insecure: true},
	})
	member.StartMember()
	client := newCounterCluster(b, Options{Raft: raftactor.Options{Founders: list, Insecure: true}})
	client.StartClient()

	for name, c := range map[string]struct {
		caller *cluster.Cluster
		amount int64
	}{
		"member/write": {member, 1}, "member/read": {member, 0},
		"client/write": {client, 1}, "client/read": {client, 0},
	} {
		b.Run(name, func(b *testing.B) {
			addToCounters(b, c.caller, c.amount, 1000) // it starts the grains, and connects
			b.ReportAllocs()
			b.ResetTimer()
			addToCounters(b, c.caller, c.amount, b.N)
		})
	}
}

func newCounterCluster(b *testing.B, o Options) *cluster.Cluster {
	provider, err := New(o)
	if err != nil {
		b.Fatal(err)
	}
	kind := cluster.NewKind("counter", actor.PropsFromProducer(func() actor.Actor {
		var count int64
		return actor.ReceiveFunc(func(ctx actor.Context) {
			switch m := ctx.Message().(type) {
			case *actor.Started:
				Keep(ctx, &count)
			case *wrapperspb.Int64Value:
				count += m.Value
				ctx.Respond(wrapperspb.Int64(count))
			}
		})
	}))
	config := cluster.Configure("bench", nil, nil, remote.Configure("127.0.0.1", 0),
		cluster.WithKinds(kind), cluster.WithRequestTimeout(patience), provider.Configure)
	c := cluster.New(actor.NewActorSystem(withoutLogs()), config)
	b.Cleanup(func() {
		provider.stop() // no hand-over
		if err := provider.Close(context.Background()); err != nil {
			b.Error(err)
		}
		c.ActorSystem.Shutdown()
		c.Remote.Shutdown(false)
	})
	return c
}

// addToCounters makes a number of calls from 64 goroutines, each of which has its own grain.
func addToCounters(b *testing.B, c *cluster.Cluster, amount int64, calls int) {
	var begun atomic.Int64
	var callers sync.WaitGroup
	for k := range 64 {
		callers.Go(func() {
			identity, message := strconv.Itoa(k), wrapperspb.Int64(amount)
			for begun.Add(1) <= int64(calls) {
				if _, err := c.Request(identity, "counter", message); err != nil {
					b.Error(err)
					return
				}
			}
		})
	}
	callers.Wait()
}
