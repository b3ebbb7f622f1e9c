package raftcluster

import (
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/cluster/internal/hosting"
	"example.com/raftactor/internal/harness/simtest"
)

// A database fails the starts of grains while it is down.
type database struct {
	isUp   atomic.Bool
	starts atomic.Int64
}

// kind calls fail in ClusterInit, or in the producer with a nil context.
func (d *database) kind(inProducer bool, fail func(actor.Context)) *cluster.Kind {
	load := func(ctx actor.Context) {
		if d.starts.Add(1); !d.isUp.Load() {
			fail(ctx)
		}
	}
	return cluster.NewKind("k", actor.PropsFromProducer(func() actor.Actor {
		if inProducer {
			load(nil)
		}
		return actor.ReceiveFunc(func(ctx actor.Context) {
			switch ctx.Message().(type) {
			case *cluster.ClusterInit:
				if !inProducer {
					load(ctx)
				}
			case func():
				ctx.Message().(func())()
			case *wrapperspb.StringValue:
				ctx.Respond(wrapperspb.UInt64(uint64(TokenOf(ctx))))
			}
		})
	}))
}

func TestAGrainThatFailsToStartPausesAndNamesTheCause(t *testing.T) {
	const down = "the database is down"
	for name, c := range map[string]struct {
		inProducer bool
		fail       func(actor.Context)
		cause      string
	}{
		"a panic": {false, func(actor.Context) { panic(down + "\xff") }, down},
		"in a producer": {
			true, func(actor.Context) { panic(down) }, "the producer panicked: " + down,
		},
		"a slow panic": {false, func(actor.Context) {
			time.Sleep(2 * time.Second)
			panic(down)
		}, down},
		"in a message to itself": {false, func(ctx actor.Context) {
			ctx.Send(ctx.Self(), func() { ctx.Stop(ctx.Self()) })
		}, hosting.StoppedInStart},
		"a stop": {
			false, func(ctx actor.Context) { ctx.Stop(ctx.Self()) }, hosting.StoppedInStart,
		},
		"a poison pill": {
			false, func(ctx actor.Context) { ctx.Poison(ctx.Self()) }, hosting.StoppedInStart,
		},
	} {
		for _, isSingleton := range []bool{false, true} {
			t.Run(fmt.Sprint(name, ",singleton=", isSingleton), func(t *testing.T) {
				simtest.Run(t, func(t *testing.T, _ *simtest.World) {
					options, db := founders(t, 1, 0), &database{}
					if isSingleton {
						options[0].Singletons = append(options[0].Singletons,
							cluster.NewClusterIdentity("ann", "k"))
					}
					n := startAll(t, options, db.kind(c.inProducer, c.fail))[0]
					_, err := n.ask("ann", "", cluster.WithTimeout(5*time.Second))
					if !errors.Is(err, ErrNotDelivered) || !strings.Contains(err.Error(), c.cause) {
						t.Errorf("got %v, want ErrNotDelivered and %q", err, c.cause)
					}
					// The supervisor starts each activation 11 times.
					starts := db.starts.Load()
					if starts > 6*11 || c.cause == hosting.StoppedInStart && starts > 6 {
						t.Errorf("the grain has started %d times", starts)
					}
					n.awaitProblem(t, `the grain "ann" of kind "k" fails to start: "`+c.cause)
					db.isUp.Store(true)
					n.token(t, "ann")
					if n.hasProblem("ann") {
						t.Error("the problem outlasts its cause")
					}
				})
			})
		}
	}
}

func TestRequestsKeepTheirOrderThroughAFailedStart(t *testing.T) {
	simtest.Run(t, func(t *testing.T, _ *simtest.World) {
		starts, got := 0, ""
		n := startAll(t, founders(t, 1, 0), cluster.NewKind("k",
			actor.PropsFromFunc(func(ctx actor.Context) {
				switch m := ctx.Message().(type) {
				case *cluster.ClusterInit:
					time.Sleep(time.Millisecond)
					if starts++; starts == 1 {
						panic("once")
					}
				case *wrapperspb.StringValue:
					got += m.Value
					respond(ctx, got)
				}
			})))[0]
		for _, text := range "abcdefg" {
			_, _ = n.RequestFuture("g", "k", wrapperspb.String(string(text)))
		}
		if got := answerOf(n.Request("g", "k", wrapperspb.String("h"))); got != "abcdefgh" {
			t.Errorf("got the order %s", got)
		}
	})
}

func TestAGrainThatOthersStopDoesNotPause(t *testing.T) {
	simtest.Run(t, func(t *testing.T, _ *simtest.World) {
		n := startAll(t, founders(t, 1, 0), newKind(nil))[0]
		began := clock.Now()
		for range 10 {
			if err := n.ActorSystem.Root.StopFuture(n.Get("g", "k")).Wait(); err != nil {
				t.Fatal(err)
			}
			time.Sleep(time.Millisecond)
		}
		if took := clock.Now() - began; took >= hosting.StartPauseMin || n.hasProblem("fails") {
			t.Errorf("ten activations have taken %v, with %+v", took, n.provider.Status(t.Context()))
		}
	})
}

func TestASingletonThatStopsWhenItIsIdleDoesNotFail(t *testing.T) {
	simtest.Run(t, func(t *testing.T, _ *simtest.World) {
		o := founders(t, 1, 3*time.Second)
		o[0].Singletons = append(o[0].Singletons, cluster.NewClusterIdentity("ann", "k"))
		n := startAll(t, o, cluster.NewKind("k", actor.PropsFromFunc(func(ctx actor.Context) {
			switch ctx.Message().(type) {
			case *cluster.ClusterInit:
				ctx.SetReceiveTimeout(2 * time.Second)
			case *actor.ReceiveTimeout:
				ctx.Poison(ctx.Self())
			}
		})))[0]
		for range 20 {
			time.Sleep(time.Second)
			if n.hasProblem(hosting.StoppedInStart) {
				t.Fatal(n.provider.Status(t.Context()).Problems)
			}
		}
	})
}

func TestASlowHandlerOfEventsHoldsUpNoRequest(t *testing.T) {
	simtest.Run(t, func(t *testing.T, _ *simtest.World) {
		n := startAll(t, founders(t, 1, 3*time.Second), newKind(func(ctx actor.Context, text string) bool {
			if text == "stop" {
				time.Sleep(100 * time.Millisecond)
				ctx.Stop(ctx.Self())
			}
			return true
		}))[0]
		n.ActorSystem.EventStream.Subscribe(func(event any) {
			if _, ok := event.(*cluster.ActivationTerminated); ok {
				time.Sleep(2 * time.Second)
			}
		})
		go n.ask("g", "stop")
		time.Sleep(50 * time.Millisecond)
		if _, err := n.ask("g", "", cluster.WithTimeout(time.Second)); err != nil {
			t.Error(err)
		}
		n.stop()
		time.Sleep(5 * time.Second) // for the handlers
	})
}
