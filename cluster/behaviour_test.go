package raftcluster

import (
	"fmt"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"github.com/asynkron/protoactor-go/cluster/identitylookup/disthash"
	"github.com/asynkron/protoactor-go/remote"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

// A behaviour is something that a grain or its caller can observe. Its grains run in another process
// than their caller.
type behaviour struct {
	// grain returns the receiver of a new grain.
	grain   func() actor.ReceiveFunc
	observe func(c subject) string
	want    string
	// ours is set if raftcluster differs from disthash. docs/grains/cluster.md lists these cases.
	ours string
}

// A subject is a kind in a cluster.
type subject struct {
	*cluster.Cluster
	kind string
}

func (c subject) ask(text string, options ...cluster.GrainCallOption) string {
	return answerOf(c.Request("g", c.kind, wrapperspb.String(text), options...))
}

func answerOf(reply any, err error) string {
	if err != nil {
		return "an error"
	}
	return reply.(*wrapperspb.StringValue).GetValue()
}

func askOnce(c subject) string { return c.ask("") }

func askThrough(middleware actor.SenderMiddleware) func(subject) string {
	return func(c subject) string {
		return c.ask("", cluster.WithContext(actor.NewRootContext(c.ActorSystem, nil, middleware)))
	}
}

func respond(ctx actor.Context, values ...any) {
	ctx.Respond(wrapperspb.String(strings.TrimSpace(fmt.Sprintln(values...))))
}

func respondHeaders(ctx actor.Context, _ string) { respond(ctx, ctx.MessageHeader().ToMap()) }

// onText returns a grain without a state.
func onText(handle func(ctx actor.Context, text string)) func() actor.ReceiveFunc {
	return func() actor.ReceiveFunc {
		return func(ctx actor.Context) {
			if m, ok := ctx.Message().(*wrapperspb.StringValue); ok {
				handle(ctx, m.Value)
			}
		}
	}
}

func withTenant(next actor.SenderFunc) actor.SenderFunc {
	return func(ctx actor.SenderContext, target *actor.PID, e *actor.MessageEnvelope) {
		next(ctx, target, &actor.MessageEnvelope{
			Header: map[string]string{"tenant": "acme"}, Message: e.Message, Sender: e.Sender,
		})
	}
}

// withTenantToo keeps the headers of an envelope.
func withTenantToo(next actor.SenderFunc) actor.SenderFunc {
	return func(ctx actor.SenderContext, target *actor.PID, e *actor.MessageEnvelope) {
		copied := &actor.MessageEnvelope{Message: e.Message, Sender: e.Sender}
		copied.Header = e.Header.ToMap()
		copied.SetHeader("tenant", "acme")
		next(ctx, target, copied)
	}
}

type idleTick struct{}

func (idleTick) NotInfluenceReceiveTimeout() {}

// ticking sends itself ticks that are no activity, and tells a PID of its receive timeout.
func ticking(report *actor.PID) actor.ReceiveFunc {
	return func(ctx actor.Context) {
		switch ctx.Message().(type) {
		case *actor.Started:
			ctx.SetReceiveTimeout(500 * time.Millisecond)
			ctx.Send(ctx.Self(), idleTick{})
		case idleTick:
			time.Sleep(10 * time.Millisecond)
			ctx.Send(ctx.Self(), idleTick{})
		case *wrapperspb.StringValue:
			report = ctx.Sender()
		case *actor.ReceiveTimeout:
			ctx.Send(report, wrapperspb.String("idle"))
			ctx.Stop(ctx.Self())
		}
	}
}

var behaviours = map[string]behaviour{
	"the first messages": {
		grain: func() actor.ReceiveFunc {
			var seen []any
			return func(ctx actor.Context) {
				if seen = append(seen, fmt.Sprintf("%T", ctx.Message())); len(seen) == 3 {
					respond(ctx, seen...)
				}
			}
		},
		observe: askOnce, want: "*actor.Started *cluster.ClusterInit *wrapperspb.StringValue",
	},
	"its identity": {
		grain: onText(func(ctx actor.Context, _ string) {
			respond(ctx, cluster.GetClusterIdentity(ctx).Identity)
		}),
		observe: askOnce, want: "g",
	},
	"its parent": {
		grain:   onText(func(ctx actor.Context, _ string) { respond(ctx, ctx.Parent() != nil) }),
		observe: askOnce, want: "true", ours: "false",
	},
	"the address of its caller": {
		grain: onText(func(ctx actor.Context, text string) {
			respond(ctx, ctx.Sender().Address == text)
		}),
		observe: func(c subject) string { return c.ask(c.ActorSystem.Address()) }, want: "true",
	},
	"callers in a PIDSet": {
		grain: func() actor.ReceiveFunc {
			var waiting actor.PIDSet
			return onText(func(ctx actor.Context, _ string) {
				if waiting.Add(ctx.Sender()); waiting.Len() == 3 {
					for _, pid := range waiting.Values() {
						ctx.Send(pid, wrapperspb.String("x"))
					}
				}
			})()
		},
		observe: func(c subject) string {
			var answers [3]string
			var callers sync.WaitGroup
			for i := range answers {
				callers.Go(func() { answers[i] = c.ask("") })
			}
			callers.Wait()
			return strings.Join(answers[:], "")
		},
		want: "xxx",
	},
	"headers": {
		grain:   onText(respondHeaders),
		observe: askThrough(withTenantToo),
		want:    "map[tenant:acme]",
	},
	"middleware that replaces the headers": {
		grain:   onText(respondHeaders),
		observe: askThrough(withTenant),
		want:    "map[tenant:acme]", ours: "an error",
	},
	"a timer that is no activity": {
		grain: func() actor.ReceiveFunc { return ticking(nil) }, observe: askOnce, want: "idle",
	},
	"such a timer in a child": {
		grain: onText(func(ctx actor.Context, _ string) {
			ctx.Spawn(actor.PropsFromFunc(ticking(ctx.Sender())))
		}),
		observe: askOnce, want: "idle",
	},
	"an answer from a goroutine": {
		grain: onText(func(ctx actor.Context, _ string) {
			go ctx.ActorSystem().Root.Send(ctx.Sender(), wrapperspb.String("later"))
		}),
		observe: askOnce, want: "later",
	},
	"an answer from a child": {
		grain: onText(func(ctx actor.Context, _ string) {
			ctx.Forward(ctx.Spawn(actor.PropsFromFunc(onText(func(ctx actor.Context, _ string) {
				respond(ctx, "child")
			})())))
		}),
		observe: askOnce, want: "child",
	},
	"the order of futures": {
		grain: func() actor.ReceiveFunc {
			all := ""
			return onText(func(ctx actor.Context, text string) { all += text; respond(ctx, all) })()
		},
		observe: func(c subject) string {
			for _, text := range []string{"a", "b", "c"} {
				_, _ = c.RequestFuture("g", c.kind, wrapperspb.String(text))
			}
			return c.ask("d")
		},
		want: "abcd",
	},
	"a restart": {
		grain: onText(func(ctx actor.Context, text string) {
			if text == "panic" {
				panic(text)
			}
			respond(ctx, ctx.Self().Id)
		}),
		observe: func(c subject) string {
			pid := c.Get("g", c.kind)
			c.ActorSystem.Root.Send(pid, wrapperspb.String("panic"))
			return fmt.Sprint(c.ask("") == pid.Id)
		},
		want: "true",
	},
	"the end of an activation": {
		grain: onText(func(actor.Context, string) {}),
		observe: func(c subject) string {
			pid, ended := c.Get("g", c.kind), make(chan string, 1)
			c.ActorSystem.EventStream.Subscribe(func(event any) {
				if e, ok := event.(*cluster.ActivationTerminated); ok && e.Pid.Id == pid.Id {
					ended <- e.ClusterIdentity.Identity
				}
			})
			c.ActorSystem.Root.Poison(pid) // in remoting, it can overtake the Watch of a future
			select {
			case identity := <-ended:
				return identity
			case <-time.After(patience):
				return "no event"
			}
		},
		want: "g",
	},
	"a request that the grain forwards to a stopped actor": {
		grain: func() actor.ReceiveFunc {
			var runs atomic.Int64
			return onText(func(ctx actor.Context, _ string) {
				if runs.Add(1) == 1 {
					ctx.Forward(ctx.ActorSystem().NewLocalPID("missing"))
				} else {
					respond(ctx, "repeated")
				}
			})()
		},
		observe: askOnce, want: "repeated", ours: "an error",
	},
}

func TestGrainsBehaveAsWithDisthash(t *testing.T) {
	t.Parallel()
	var kinds []*cluster.Kind
	for name, b := range behaviours {
		kinds = append(kinds, cluster.NewKind(name, actor.PropsFromProducer(func() actor.Actor {
			return b.grain()
		})))
	}
	first := founders(t, 1, patience)[0]
	ours, theirs := start(t, first), startDisthash(t, kinds)
	settle(t, ours, start(t, joiner(t, first), kinds...))
	for name, b := range behaviours {
		if got := b.observe(subject{theirs, name}); got != b.want {
			t.Errorf("%s: got %q from disthash, want %q", name, got, b.want)
		}
		if b.ours != "" {
			b.want = b.ours
		}
		if got := b.observe(subject{ours.Cluster, name}); got != b.want {
			t.Errorf("%s: got %q, want %q", name, got, b.want)
		}
	}
}

// staticProvider leaves the list of members to the test.
type staticProvider struct{}

func (staticProvider) StartMember(*cluster.Cluster) error { return nil }
func (staticProvider) StartClient(*cluster.Cluster) error { return nil }
func (staticProvider) Shutdown(bool) error                { return nil }

// startDisthash returns the first of two members. Only the second has the kinds.
func startDisthash(t *testing.T, kinds []*cluster.Kind) *cluster.Cluster {
	var clusters []*cluster.Cluster
	var members cluster.Members
	for _, kinds := range [][]*cluster.Kind{nil, kinds} {
		config := cluster.Configure("test", staticProvider{}, disthash.New(),
			remote.Configure("127.0.0.1", 0), cluster.WithKinds(kinds...),
			cluster.WithRequestTimeout(patience))
		c := cluster.New(actor.NewActorSystem(withoutLogs()), config)
		c.StartMember()
		t.Cleanup(func() { c.Shutdown(false) })
		clusters, members = append(clusters, c), append(members, &cluster.Member{
			Id: c.ActorSystem.ID, Host: "127.0.0.1", Kinds: c.GetClusterKinds(),
			Port: int32(netip.MustParseAddrPort(c.ActorSystem.Address()).Port()),
		})
	}
	for _, c := range clusters {
		c.MemberList.UpdateClusterTopology(members)
	}
	return clusters[0]
}

// disthash repeats no future. A context of an actor cannot be used again after its turn.
func TestARepeatedFutureKeepsItsHeaders(t *testing.T) {
	t.Parallel()
	stopping, proceed := make(chan struct{}, 1), make(chan struct{})
	kind := cluster.NewKind("k", actor.PropsFromFunc(func(ctx actor.Context) {
		switch ctx.Message().(type) {
		case *actor.Stopping:
			stopping <- struct{}{}
			<-proceed
		case *wrapperspb.StringValue:
			respond(ctx, ctx.MessageHeader().ToMap())
		}
	}))
	n := startAll(t, founders(t, 1, patience), kind)[0]
	n.ActorSystem.Root.Poison(n.Get("g", "k"))
	<-stopping
	results := make(chan func() (any, error))
	request := func(from actor.SenderContext) {
		future, err := n.RequestFuture("g", "k", wrapperspb.String(""), cluster.WithContext(from))
		if err != nil {
			t.Error(err)
		}
		results <- future.Result
	}
	go request(actor.NewRootContext(n.ActorSystem, nil, withTenantToo))
	n.ActorSystem.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		if _, ok := ctx.Message().(*actor.Started); ok {
			request(ctx)
		}
	}, actor.WithSenderMiddleware(withTenantToo)))
	first, second := <-results, <-results
	close(proceed)
	if a, b := answerOf(first()), answerOf(second()); a != "map[tenant:acme]" || b != a {
		t.Errorf("the grain has seen the headers %s and %s, want the tenant", a, b)
	}
}
