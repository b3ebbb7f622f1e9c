package raftcluster

import (
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor/internal/simtest"
)

// answerLater has a grain answer after the time in a request. It never answers "never".
func answerLater(ctx actor.Context, text string) bool {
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
		"short timeouts, and slow": {{"", time.Second}, {"4s", 30 * time.Second}},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, _ *simtest.World) {
				duringALeave(t, newKind(answerLater), func(caller *node, grain string) {
					var callers sync.WaitGroup
					for range 60 {
						for _, s := range streams {
							callers.Go(func() {
								_, err := caller.ask(grain, s.text, cluster.WithTimeout(s.timeout))
								if err != nil && s.text != "never" {
									t.Errorf("%q: %v", s.text, err)
								}
							})
						}
						time.Sleep(200 * time.Millisecond)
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
				n = startAll(t, founders(t, 1, 0), newKind(handle, actor.WithReceiverMiddleware(
					func(next actor.ReceiverFunc) actor.ReceiverFunc {
						return func(ctx actor.ReceiverContext, e *actor.MessageEnvelope) {
							if _, ok := e.Message.(*actor.Stopping); ok {
								time.Sleep(800 * time.Millisecond)
								saved <- n.serves(shardID{"k", shardOf("g")}) && n.isMoving("g")
							}
							next(ctx, e)
						}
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
	h := n.provider.host
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.shards[shardID{"k", shardOf(identity)}].move.hasBegun()
}

func TestShardsMoveInBatches(t *testing.T) {
	simtest.Run(t, func(t *testing.T, _ *simtest.World) {
		const grains = 8 * batchSize
		var stopping, most, stopped atomic.Int64
		kind := newKind(nil, actor.WithReceiverMiddleware(
			func(next actor.ReceiverFunc) actor.ReceiverFunc {
				return func(ctx actor.ReceiverContext, e *actor.MessageEnvelope) {
					if _, ok := e.Message.(*actor.Stopping); ok {
						if count := stopping.Add(1); count > most.Load() {
							most.Store(count)
						}
						time.Sleep(batchPatience / 2)
						stopping.Add(-1)
						stopped.Add(1)
					}
					next(ctx, e)
				}
			}))
		options := founders(t, 1, 0)
		n := startAll(t, options, kind)[0]
		for i := range grains {
			n.token(t, fmt.Sprint(i))
		}
		settle(t, n, start(t, joiner(t, options[0]), kind))
		if most.Load() > batchSize*11/10 || stopped.Load() < grains*4/10 {
			t.Errorf("%d of %d grains have stopped at once, want about %d", most.Load(),
				stopped.Load(), batchSize)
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
		const want = `the grain "ann" of kind "k" has been in one message for`
		n.awaitProblem(t, want)
		n.drainShardOf("ann")
		time.Sleep(2 * defaultDrainTimeout)
		n.awaitProblem(t, want) // also without its shard
		close(proceed)
		n.awaitHealth(t)
	})
}
