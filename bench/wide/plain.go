package main

import (
	"fmt"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/wrapperspb"

	raft "example.com/raftactor/actor"
)

var smallBytes = make([]byte, 16)

func newProposal() proto.Message { return &raft.Propose{Command: smallBytes} }
func newQuery() proto.Message    { return &raft.Query{} }

// plainMessages has raft.Spawn with its messages and raft.Client. The members talk over the link or
// over Proto.Actor's remoting.
func plainMessages(t *table) {
	remoting := newPlainGroup(t, overRemoting)
	addPlainCalls(t, "plain/link/", newPlainGroup(t, overLink))
	addPlainCalls(t, "plain/remoting/", remoting)
	addOutsideCalls(t, remoting)
}

func addPlainCalls(t *table, prefix string, g plainGroup) {
	add := func(name, baseline string, operations int, l load) {
		t.add(prefix+name, "plain/link/"+baseline, operations, l)
	}
	requests := func(member func() plainMember, message func() proto.Message) load {
		return func(n int) { request(member().system, member().pid, n, message) }
	}
	add("Client", "Client", manyCalls, proposeBytes(g.leader, inFlight, smallBytes))
	add("Client-follower", "Client", manyCalls, proposeBytes(g.follower, inFlight, smallBytes))
	add("Client.Ask", "Client", manyCalls, func(n int) {
		m := g.leader()
		asker{inFlight: inFlight, call: func(ctx actor.Context, done func(error)) {
			m.client.Ask(ctx, smallBytes, func(_ raft.Result, err error) { done(err) })
		}}.run(m.system, n)
	})
	add("message", "Client", manyCalls, requests(g.leader, newProposal))
	add("message-follower", "Client", manyCalls, requests(g.follower, newProposal))
	add("RequestFuture", "Client", manyCalls, callers(g.leader, inFlight, func(m plainMember) {
		future := m.system.Root.RequestFuture(m.pid, newProposal(), patientLimits.RequestTimeout)
		if reply := must(future.Result()); !isSuccess(reply) {
			panic(fmt.Sprintf("unexpected reply %T", reply))
		}
	}))
	add("1-in-flight", "1-in-flight", singleCalls, proposeBytes(g.leader, 1, smallBytes))
	add("64KB", "64KB", largeCalls, proposeBytes(g.leader, largeInFlight, make([]byte, 64_000)))
	add("Query-message", "Query-message", manyCalls, requests(g.leader, newQuery))
}

// addOutsideCalls adds callers in an actor system without a member. Their baseline is a request to
// a plain actor through remoting, plus a command at the leader.
func addOutsideCalls(t *table, g plainGroup) {
	const baseline = "plain/outside/echo+Client"
	outsider := newOutsider(t)
	echo := fixture(t, func() *actor.PID {
		return g.leader().system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
			if _, ok := ctx.Message().(*raft.Propose); ok {
				ctx.Respond(&raft.Proposed{Result: smallBytes[:6]})
			}
		}))
	})
	remoteClient := fixture(t, func() *raft.Client {
		c := raft.NewClient(outsider(), g()[0].pid, g()[1].pid, g()[2].pid)
		t.cleanup(c.Close)
		return c
	})
	t.add(baseline, "plain/link/Client", manyCalls, both(
		func(n int) { request(outsider(), echo(), n, newProposal) },
		proposeBytes(g.leader, inFlight, smallBytes)))
	t.add("plain/outside/message", baseline, manyCalls, func(n int) {
		request(outsider(), g.leader().pid, n, newProposal)
	})
	t.add("plain/outside/Client", baseline, manyCalls,
		callers(remoteClient, inFlight, func(c *raft.Client) {
			must(c.Propose(background, smallBytes))
		}))
}

// request has an actor send n plain messages, and wait for their replies.
func request(from *actor.ActorSystem, to *actor.PID, n int, message func() proto.Message) {
	send := func(ctx actor.Context, _ func(error)) { ctx.Request(to, message()) }
	asker{inFlight, send, isSuccess}.run(from, n)
}

// isSuccess reports whether a message is the result of a request. It panics for a rejection.
func isSuccess(message any) bool {
	switch message.(type) {
	case *raft.Rejected:
		panic(fmt.Sprint("rejected: ", message))
	case *raft.Proposed, *raft.Answer:
		return true
	}
	return false
}

// plainSubscriptions has subscribers in the leader's actor system, and in one without a member. An
// operation is a command that all subscribers get. The baseline proposes it, and sends a message to
// as many plain actors.
func plainSubscriptions(t *table) {
	g := newPlainGroup(t, overRemoting)
	write := proposeBytes(g.leader, largeInFlight, smallBytes)
	add := func(where string, system func() *actor.ActorSystem) {
		subscriber := fixture(t, func() *raft.Client {
			c := raft.NewClient(system(), g.leader().pid)
			t.cleanup(c.Close)
			return c
		})
		for _, count := range audienceSizes {
			name, least := fmt.Sprint("plain/subscribe-", where, "/", count), max(8, 2048/count)
			deliver := func(n int, listen listener) {
				a := newAudience(t, system(), count, n, listen)
				write(n)
				a.await()
			}
			t.add(name+"/Send", "", least, both(write, func(n int) {
				fanOut(t, g.leader().system, system(), count, n, wrapperspb.Bytes(smallBytes))
			}))
			t.add(name, name+"/Send", least, func(n int) { deliver(n, byMessages(g.leader().pid)) })
			t.add(name+"/Client", name+"/Send", least, func(n int) {
				deliver(n, byClient(subscriber()))
			})
		}
	}
	add("local", func() *actor.ActorSystem { return g.leader().system })
	add("outside", newOutsider(t))
}

// byMessages returns a listener that subscribes at a member, and grants the credit itself.
func byMessages(member *actor.PID) listener {
	return func(ctx actor.Context, ready, got func()) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			ctx.Request(member, &raft.Subscribe{})
		case *actor.Stopping:
			ctx.Request(member, &raft.Unsubscribe{})
		case *raft.SubscriptionStarted:
			ready()
		case *raft.Applied:
			if m.Number%512 == 0 {
				ctx.Request(member, &raft.GrantCredit{UpTo: m.Number + 1024})
			}
			got()
		}
	}
}

// byClient returns a listener that leaves its subscription to a client.
func byClient(c *raft.Client) listener {
	return func(ctx actor.Context, ready, got func()) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			c.Subscribe(ctx, &raft.Subscribe{})
		case *raft.SubscriptionStarted:
			ready()
		case *raft.Applied:
			got()
		case *raft.SubscriptionEnded:
			check(fmt.Errorf("the subscription has ended: %v", m))
		}
	}
}
