package main

import (
	"fmt"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/protobuf/types/known/typepb"
	"google.golang.org/protobuf/types/known/wrapperspb"

	raftcluster "example.com/raftactor/cluster"
	"example.com/raftactor/remote/remoting"
)

// A verb is the text of a message to a grain.
type verb string

const (
	readState  verb = "read"
	writeState verb = "write"
	// tellNext makes a grain send wasTold to another one, which then writes its state.
	tellNext verb = "tell"
	wasTold  verb = "told"
)

// ordinary is the kind of grains that are not durable.
const ordinary = "ordinary"

var durableKinds = []string{"100B", "2KB", "50KB", "50KB-protobuf"}

// A grainCluster is the first of three members.
type grainCluster struct {
	*cluster.Cluster
	// told counts the turns in which grains have handled wasTold.
	told atomic.Int64
}

// grains has three members, and 64 callers at the first one. Each kind has as many grains. The
// baseline of the smallest durable grain is an ordinary grain, and that of the others the smallest.
func grains(t *table) {
	members := fixture(t, func() *grainCluster { return startCluster(t, false) })
	onOnePort := fixture(t, func() *grainCluster { return startCluster(t, true) })
	t.add("grain/ordinary", "", largeCalls, func(n int) { members().call(ordinary, writeState, n) })
	t.add("grain/ordinary-shared-port", "grain/ordinary", largeCalls, func(n int) {
		onOnePort().call(ordinary, writeState, n)
	})
	for _, kind := range durableKinds {
		filled := fixture(t, func() *grainCluster {
			members().call(kind, writeState, t.size(largeInFlight, 1))
			return members()
		})
		for _, v := range []verb{writeState, readState} {
			baseline := "grain/100B/" + string(v)
			if kind == "100B" {
				baseline = "grain/ordinary"
			}
			t.add("grain/"+kind+"/"+string(v), baseline, largeCalls, func(n int) {
				filled().call(kind, v, n)
			})
		}
		t.add("grain/"+kind+"/Tell", "grain/"+kind+"/write", largeCalls, func(n int) {
			c := filled()
			goal := c.told.Load() + int64(n)
			c.call(kind, tellNext, n)
			for c.told.Load() < goal {
				time.Sleep(time.Millisecond)
			}
		})
	}
	addTopics(t, members)
}

// call makes n calls to the grains of a kind.
func (c *grainCluster) call(kind string, v verb, n int) {
	share(n, largeInFlight, func(k int) {
		must(c.Request(fmt.Sprint("grain", k%largeInFlight), kind, wrapperspb.String(string(v))))
	})
}

// startCluster gives remoting a port of its own, unless it shares the port of the members.
func startCluster(t *table, sharesPort bool) *grainCluster {
	c, addresses := new(grainCluster), threeAddresses()
	var members []*cluster.Cluster
	var providers []*raftcluster.Provider
	for k := range addresses {
		o := raftcluster.Options{Raft: t.foundingOptions(), Lease: 20 * time.Second}
		o.Raft.ID, o.Raft.Founders, o.Raft.Dir = uint64(k+1), founders(addresses), t.tempDir()
		var port *remote.Config
		if !sharesPort {
			o.Durable, port = durableKinds, remote.Configure("127.0.0.1", 0, remoting.Prepare)
		}
		provider := must(raftcluster.New(o))
		member := cluster.New(t.newSystem(), cluster.Configure(groupName, nil, nil, port,
			cluster.WithKinds(c.kinds()...), cluster.WithRequestTimeout(time.Minute),
			provider.Configure))
		member.StartMember()
		members, providers = append(members, member), append(providers, provider)
	}
	t.cleanup(func() { share(3, 3, func(k int) { members[k].Shutdown(false) }) })
	for _, p := range providers {
		check(p.Ready(background))
	}
	c.Cluster = members[0]
	return c
}

func (c *grainCluster) kinds() []*cluster.Kind {
	writeShop := func(bytes int) func(*shop) {
		return func(s *shop) {
			if s.Count++; s.Count == 1 {
				s.Last = newOrder(bytes)
			}
		}
	}
	return []*cluster.Kind{
		newKind(c, ordinary, func(n *int) { *n++ }),
		newKind(c, "100B", func(r *record) { *r = newRecord(int(r.Balance) + 1) }),
		newKind(c, "2KB", writeShop(2000)),
		newKind(c, "50KB", writeShop(50_000)),
		newKind(c, "50KB-protobuf", func(m *typepb.Type) {
			if m.Fields == nil {
				m.Fields = newMessage(50_000).Fields
			}
			m.Fields[0].Number++
		}),
	}
}

// A grain understands the verbs.
type grain[S any] struct {
	cluster *grainCluster
	kind    string
	// write makes a small change to the state, and fills the state first if it is empty.
	write func(*S)
	state *S
}

func newKind[S any](c *grainCluster, kind string, write func(*S)) *cluster.Kind {
	return cluster.NewKind(kind, actor.PropsFromProducer(func() actor.Actor {
		return &grain[S]{c, kind, write, new(S)}
	}))
}

func (g *grain[S]) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		if g.kind != ordinary {
			raftcluster.Keep(ctx, g.state)
		}
	case *wrapperspb.StringValue:
		switch verb(m.Value) {
		case writeState:
			g.write(g.state)
		case tellNext:
			next := cluster.GetClusterIdentity(ctx).Identity + "-next"
			raftcluster.Tell(ctx, g.kind, next, wrapperspb.String(string(wasTold)))
		case wasTold:
			g.write(g.state)
			g.cluster.told.Add(1)
			return
		}
		ctx.Respond(wrapperspb.Bool(true))
	}
}
