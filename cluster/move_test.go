package raftcluster

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/cluster/internal/hosting"
	"example.com/raftactor/cluster/internal/roster"
	"example.com/raftactor/internal/harness/simtest"
)

// answerLater has a grain answer after the time in a request. It never answers "never", and
// answers "goroutine" from one.
func answerLater(ctx actor.Context, text string) bool {
	if text == "goroutine" {
		go ctx.ActorSystem().Root.Send(ctx.Sender(), wrapperspb.UInt64(1))
		return false
	}
	delay, err := time.ParseDuration(text)
	if err != nil {
		return text != "never"
	}
	ctx.ReenterAfter(actor.NewFuture(ctx.ActorSystem(), delay), func(any, error) {
		ctx.Respond(wrapperspb.UInt64(uint64(TokenOf(ctx))))
	})
	return false
}

// duringALeave runs a load on a grain, whose process begins to leave after a second.
func duringALeave(t *testing.T, kind *cluster.Kind, load func(caller *node, grain string)) {
	nodes := startAll(t, founders(t, 2, 0), kind)
	grain, left := nodes[1].grain(), make(chan struct{})
	time.AfterFunc(time.Second, func() {
		defer close(left)
		nodes[1].shutdown()
	})
	load(nodes[0], grain)
	<-left
}

func onStopping(f func()) actor.PropsOption {
	return actor.WithReceiverMiddleware(func(next actor.ReceiverFunc) actor.ReceiverFunc {
		return func(ctx actor.ReceiverContext, e *actor.MessageEnvelope) {
			if _, ok := e.Message.(*actor.Stopping); ok {
				f()
			}
			next(ctx, e)
		}
	})
}

func saves() { time.Sleep(300 * time.Millisecond) }

func TestGrainsThatCallEachOtherMove(t *testing.T) {
	simtest.Run(t, func(t *testing.T, _ *simtest.World) {
		var failed, all atomic.Int64
		kind := newKind(func(ctx actor.Context, text string) bool {
			if text != "" {
				time.Sleep(500*time.Millisecond + rand.N(500*time.Millisecond))
				_, err := cluster.GetCluster(ctx.ActorSystem()).Request(text, "k",
					wrapperspb.String(""), cluster.WithTimeout(5*time.Second))
				return err == nil
			}
			return true
		})
		nodes := startAll(t, founders(t, 2, 0), kind)
		load, stop := context.WithCancel(t.Context())
		var callers sync.WaitGroup
		for i := range 3000 {
			callers.Go(func() {
				for ; load.Err() == nil; all.Add(1) {
					_, err := nodes[0].ask(fmt.Sprint("busy", i), fmt.Sprint("idle", rand.N(3000)),
						cluster.WithTimeout(5*time.Second))
					if err != nil {
						failed.Add(1)
					}
				}
			})
		}
		time.Sleep(time.Second)
		began := clock.Now()
		if err := nodes[1].provider.Close(t.Context()); err != nil {
			t.Error(err)
		}
		t.Log("the leave has taken", clock.Now()-began)
		stop()
		if callers.Wait(); failed.Load() > 0 {
			t.Errorf("%d of %d requests have failed", failed.Load(), all.Load())
		}
	})
}

func TestAMoveDoesNotWaitForAnAnswerThatHasArrived(t *testing.T) {
	t.Parallel()
	nodes := startAll(t, founders(t, 2, patience), newKind(answerLater))
	grain := nodes[1].grain()
	for _, caller := range nodes {
		if _, err := caller.ask(grain, "goroutine"); err != nil {
			t.Fatal(err)
		}
	}
	isAnyDue := nodes[1].provider.activator.WatchUnanswered("k", grain)
	nodes[1].drainShardOf(grain)
	if !clock.Poll(patience/2, func() bool { return !isAnyDue() }) {
		t.Error("the grain waits for the timeouts of its callers")
	}
}

func TestAMoveFailsNoRequest(t *testing.T) {
	const usual = 5 * time.Second
	type stream struct {
		text    string
		timeout time.Duration
	}
	for name, streams := range map[string][]stream{
		"slow answers":             {{"8s", 30 * time.Second}},
		"slow for their timeout":   {{"2s", usual}},
		"beside missing answers":   {{"", usual}, {"never", usual}},
		"beside long polls":        {{"", usual}, {"never", 15 * time.Second}},
		"answers from a goroutine": {{"goroutine", time.Second}},
		"short timeouts, and slow": {{"", time.Second}, {"4s", 30 * time.Second}},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, _ *simtest.World) {
				kind := newKind(answerLater, onStopping(saves))
				duringALeave(t, kind, func(caller *node, grain string) {
					var callers sync.WaitGroup
					for range 400 {
						for _, s := range streams {
							callers.Go(func() {
								_, err := caller.ask(grain, s.text, cluster.WithTimeout(s.timeout))
								if err != nil && s.text != "never" {
									t.Errorf("%q: %v", s.text, err)
								}
							})
						}
						time.Sleep(30 * time.Millisecond)
					}
					callers.Wait()
				})
			})
		})
	}
}

func TestAMoveFinishesTheMailbox(t *testing.T) {
	simtest.Run(t, func(t *testing.T, _ *simtest.World) {
		var done atomic.Int64
		kind := newKind(func(actor.Context, string) bool {
			time.Sleep(250 * time.Millisecond)
			done.Add(1)
			return false
		})
		duringALeave(t, kind, func(caller *node, grain string) {
			pid := caller.Get(grain, "k")
			for range 36 {
				caller.ActorSystem.Root.Send(pid, wrapperspb.String("job"))
			}
		})
		if done.Load() != 36 {
			t.Errorf("%d of 36 messages have run", done.Load())
		}
	})
}

// The successor must not start while the grain still saves its state.
func TestAGrainWithEndlessWorkHasTimeForItsStop(t *testing.T) {
	for name, handle := range map[string]func(actor.Context, string) bool{
		"a long poll": answerLater,
		"messages to itself": func(ctx actor.Context, _ string) bool {
			time.Sleep(10 * time.Millisecond)
			ctx.Send(ctx.Self(), wrapperspb.String("again"))
			return false
		},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, _ *simtest.World) {
				var n *node
				saved := make(chan bool, 1)
				n = startAll(t, founders(t, 1, 0), newKind(handle, onStopping(func() {
					time.Sleep(800 * time.Millisecond)
					id := roster.ShardID{Kind: "k", Index: roster.ShardOf("g")}
					saved <- n.provider.activator.Serves(id) && n.isMoving("g")
				})))[0]
				if _, err := n.RequestFuture("g", "k", wrapperspb.String("never")); err != nil {
					t.Fatal(err)
				}
				time.Sleep(time.Second)
				n.drainShardOf("g")
				if !<-saved {
					t.Error("the shard has gone before the grain's stop")
				}
			})
		})
	}
}

func (n *node) isMoving(identity string) bool {
	return n.provider.activator.IsMoving(roster.ShardID{Kind: "k", Index: roster.ShardOf(identity)})
}

func TestShardsMoveInBatches(t *testing.T) {
	simtest.Run(t, func(t *testing.T, _ *simtest.World) {
		const grains = 24 * hosting.BatchSize // so that busyShardsMax is not the limit
		var stopping, most, stopped atomic.Int64
		kind := newKind(nil, onStopping(func() {
			if count := stopping.Add(1); count > most.Load() {
				most.Store(count)
			}
			time.Sleep(hosting.BatchPatience / 2)
			stopping.Add(-1)
			stopped.Add(1)
		}))
		options := founders(t, 1, 0)
		n := startAll(t, options, kind)[0]
		for i := range grains {
			n.token(t, fmt.Sprint(i))
		}
		settle(t, n, start(t, joiner(t, options[0]), kind))
		if most.Load() > hosting.BatchSize*11/10 || stopped.Load() < grains*4/10 {
			t.Errorf("%d of %d grains have stopped at once, want about %d", most.Load(),
				stopped.Load(), hosting.BatchSize)
		}
	})
}

func TestAGrainThatIsStuckIsAProblem(t *testing.T) {
	simtest.Run(t, func(t *testing.T, _ *simtest.World) {
		proceed := make(chan struct{})
		n := startAll(t, founders(t, 1, 0), newKind(func(actor.Context, string) bool {
			<-proceed
			return true
		}))[0]
		_, _ = n.ask("ann", "", cluster.WithTimeout(time.Second))
		n.awaitHealth(t)
		const want = `the grain "ann" of kind "k" has been stuck in one message`
		n.awaitProblem(t, want)
		n.drainShardOf("ann")
		time.Sleep(2 * defaultDrainTimeout)
		n.awaitProblem(t, want) // also without its shard
		close(proceed)
		n.awaitHealth(t)
	})
}

func TestAGrainThatIsStuckInItsStartOrStopIsAProblem(t *testing.T) {
	for name, after := range map[string]func(actor.Context){
		"in the producer":      nil,
		"a child in its stop":  func(ctx actor.Context) { ctx.Poison(ctx.Self()) },
		"a child in a restart": func(actor.Context) { panic("restart") },
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, _ *simtest.World) {
				proceed := make(chan struct{})
				kind := newKind(func(ctx actor.Context, _ string) bool {
					ctx.Spawn(actor.PropsFromFunc(func(actor.Context) { <-proceed }))
					after(ctx)
					return false
				})
				if after == nil {
					kind = cluster.NewKind("k", actor.PropsFromProducer(func() actor.Actor {
						<-proceed
						return actor.ReceiveFunc(ignore)
					}))
				}
				n := startAll(t, founders(t, 1, 0), kind)[0]
				_, _ = n.ask("ann", "", cluster.WithTimeout(time.Second))
				n.awaitProblem(t, `the grain "ann" of kind "k" has been stuck`)
				close(proceed)
				n.awaitHealth(t)
			})
		})
	}
}
