package raftcluster

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"google.golang.org/protobuf/types/known/wrapperspb"

	"example.com/raftactor/cluster/internal/roster"
)

func TestNoMessageStartsInACopyWhoseLeaseHasEnded(t *testing.T) {
	t.Parallel()
	blocked, proceed, stopped := make(chan *actor.PID), make(chan struct{}), make(chan struct{}, 2)
	var stale atomic.Uint64
	kind := cluster.NewKind("k", actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Stopped:
			stopped <- struct{}{}
		case *wrapperspb.StringValue:
			if stale.Load() == uint64(TokenOf(ctx)) {
				t.Errorf("%q has started in the stale copy", m.Value)
			}
			if m.Value != "block" {
				ctx.Respond(wrapperspb.UInt64(uint64(TokenOf(ctx))))
				return
			}
			stale.Store(uint64(TokenOf(ctx)))
			ctx.ReenterAfter(actor.NewFuture(ctx.ActorSystem(), 0), func(any, error) {
				t.Error("a continuation has started in the stale copy")
			})
			blocked <- ctx.Self()
			<-proceed
		}
	}))
	n := startAll(t, founders(t, 1, 8*time.Second), kind)[0]
	go func() { _, _ = n.ask("g", "block") }()
	n.ActorSystem.Root.Send(<-blocked, wrapperspb.String("direct"))
	queued, err := n.RequestFuture("g", "k", wrapperspb.String("queued"))
	if err != nil {
		t.Fatal(err)
	}
	held := n.provider.activator.NewestLease()
	held.End()
	close(proceed)
	<-stopped
	_ = queued.Wait() // it is repeated, unless the caller sees the new lease before the rejection
	if got := n.token(t, "g"); uint64(got) <= stale.Load() {
		t.Errorf("got the token %d after %d", got, stale.Load())
	}
}

func TestRequestsBehindAStopReachTheNextActivation(t *testing.T) {
	t.Parallel()
	var ran atomic.Int64
	kind := newKind(func(ctx actor.Context, _ string) bool {
		ran.Add(1)
		ctx.Stop(ctx.Self())
		return true
	}, actor.WithReceiverMiddleware(func(next actor.ReceiverFunc) actor.ReceiverFunc {
		return func(ctx actor.ReceiverContext, e *actor.MessageEnvelope) {
			if _, isStopping := e.Message.(*actor.Stopping); isStopping && ran.Load()%2 == 0 {
				panic("this must not revive the grain")
			}
			next(ctx, e)
		}
	}))
	n := startAll(t, founders(t, 1, patience), kind)[0]
	var tokens sync.Map
	var callers sync.WaitGroup
	for range 20 {
		callers.Go(func() {
			token, err := n.ask("g", "")
			if _, isTaken := tokens.LoadOrStore(token, true); isTaken || err != nil {
				t.Errorf("got the token %d and %v, want a new one", token, err)
			}
		})
	}
	if callers.Wait(); ran.Load() != 20 {
		t.Errorf("%d requests have run, want 20", ran.Load())
	}
}

func TestAForwardedRequestIsNotRepeated(t *testing.T) {
	t.Parallel()
	var ran atomic.Int64
	n := startAll(t, founders(t, 1, patience), newKind(func(ctx actor.Context, _ string) bool {
		ran.Add(1)
		ctx.Forward(ctx.ActorSystem().NewLocalPID("missing"))
		return false
	}))[0]
	if _, err := n.ask("g", ""); !errors.Is(err, ErrUnknown) || ran.Load() != 1 {
		t.Errorf("got %v after %d runs, want ErrUnknown after one", err, ran.Load())
	}
	if _, err := n.ask("\xff", ""); !errors.Is(err, ErrNotDelivered) {
		t.Errorf("got %v for invalid UTF-8, want ErrNotDelivered", err)
	}
}

func TestARequestThatIsForwardedToAStoppedGrainIsNotRepeated(t *testing.T) {
	t.Parallel()
	var ran atomic.Int64
	n := startAll(t, founders(t, 1, patience), newKind(func(ctx actor.Context, _ string) bool {
		if ran.Add(1) > 1 {
			return true
		}
		ctx.Forward(ctx.Self())
		ctx.Stop(ctx.Self())
		return false
	}))[0]
	if _, err := n.ask("g", ""); !errors.Is(err, ErrUnknown) || ran.Load() != 1 {
		t.Errorf("got %v after %d runs, want ErrUnknown after one", err, ran.Load())
	}
}

// A batch is a message whose parts Proto.Actor delivers before it.
type batch []any

func (b batch) GetMessages() []any { return b }

func TestABatchWhosePartsHaveRunIsNotRepeated(t *testing.T) {
	t.Parallel()
	var ran atomic.Int64
	n := startAll(t, founders(t, 1, patience), newKind(func(ctx actor.Context, _ string) bool {
		ran.Add(1)
		ctx.Stop(ctx.Self())
		return false
	}))[0]
	_, err := n.Request("g", "k", batch{wrapperspb.String("part")})
	if !errors.Is(err, ErrUnknown) || ran.Load() != 1 {
		t.Errorf("got %v after %d runs, want ErrUnknown after one", err, ran.Load())
	}
}

func TestAnActorThatIsNoGrainHasNoToken(t *testing.T) {
	got := make(chan Token, 1)
	actor.NewActorSystem().Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		got <- TokenOf(ctx)
	}))
	if token := <-got; token != 0 {
		t.Errorf("got the token %d, want 0", token)
	}
}

func TestAMovingShardServesAGrainThatWaitsForItsNeighbour(t *testing.T) {
	t.Parallel()
	neighbour := "h"
	for i := 0; roster.ShardOf(neighbour) != roster.ShardOf("g"); i++ {
		neighbour = fmt.Sprint("h", i)
	}
	var n *node
	n = startAll(t, founders(t, 1, patience), newKind(func(_ actor.Context, text string) bool {
		if text == "call" {
			n.drainShardOf("g")
			_, err := n.ask(neighbour, "", cluster.WithTimeout(defaultDrainTimeout/2))
			if err != nil {
				t.Error(err)
			}
		}
		return true
	}))[0]
	before, err := n.ask("g", "call")
	if after := n.token(t, "g"); err != nil || after <= before {
		t.Errorf("got the token %d after %d, and %v", after, before, err)
	}
}

func TestAGrainThatHangsDoesNotKeepItsShard(t *testing.T) {
	t.Parallel()
	options, hanging := founders(t, 1, patience), make(chan Token)
	options[0].DrainTimeout = time.Second
	n := startAll(t, options, newKind(func(ctx actor.Context, text string) bool {
		if text == "hang" {
			hanging <- TokenOf(ctx)
			<-t.Context().Done()
		}
		return true
	}))[0]
	go func() { _, _ = n.ask("g", "hang") }()
	before := <-hanging
	n.drainShardOf("g")
	if after := n.token(t, "g"); after <= before {
		t.Errorf("got the token %d after %d", after, before)
	}
}

func TestAShardWithoutTokensGetsANewEpoch(t *testing.T) {
	t.Parallel()
	n := startAll(t, founders(t, 1, patience), newKind(nil))[0]
	since := n.provider.activator.SpendTokens(roster.ShardID{Kind: "k", Index: roster.ShardOf("g")})
	got := uint64(n.token(t, "g"))
	if roster.EpochOf(got) <= since || got != roster.EpochOf(got).Token(1) {
		t.Errorf("got the token %d, want the first of an epoch after %d", got, since)
	}
}

func TestAMoveWaitsForTheChildThatHasARequest(t *testing.T) {
	t.Parallel()
	const requests = 10
	forwarded := make(chan struct{}, requests)
	child := actor.PropsFromFunc(func(ctx actor.Context) {
		if _, ok := ctx.Message().(*wrapperspb.StringValue); ok {
			time.Sleep(20 * time.Millisecond)
			ctx.Respond(wrapperspb.UInt64(1))
		}
	})
	n := startAll(t, founders(t, 1, patience), newKind(func(ctx actor.Context, _ string) bool {
		if len(ctx.Children()) == 0 {
			ctx.Spawn(child)
		}
		ctx.Forward(ctx.Children()[0])
		forwarded <- struct{}{}
		return false
	}))[0]
	var callers sync.WaitGroup
	for range requests {
		callers.Go(func() {
			if _, err := n.ask("g", "", cluster.WithTimeout(10*time.Second)); err != nil {
				t.Error(err)
			}
		})
		<-forwarded
	}
	n.drainShardOf("g")
	callers.Wait()
}

func ignore(actor.Context) {}

func (n *node) drainShardOf(identity string) {
	n.provider.activator.BeginMove(roster.ShardID{Kind: "k", Index: roster.ShardOf(identity)})
}
