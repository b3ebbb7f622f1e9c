package raftactor_test

import (
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
)

// An asker asks, and then ends. Its child delays a restart.
type asker struct {
	ask      func(ctx actor.Context, done func())
	late     *atomic.Int64
	hasEnded bool
}

func (a *asker) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		ctx.Spawn(actor.PropsFromFunc(func(actor.Context) { time.Sleep(time.Millisecond) }))
	case *actor.Restarting, *actor.Stopped:
		a.hasEnded = true
	case func(actor.Context):
		a.ask(ctx, func() {
			if a.hasEnded {
				a.late.Add(1)
			}
		})
		m(ctx)
	}
}

func TestNoCallbackReachesAnEndedInstance(t *testing.T) {
	system := newSystem()
	v := closing(t)(raftactor.Open(system, "sum", raftactor.Options{Dir: t.TempDir()}, addUp))
	client := raft.NewClient(system, v.PID())
	defer client.Close()
	for name, ask := range map[string]func(actor.Context, func()){
		"Ask": func(ctx actor.Context, done func()) { v.Ask(ctx, 1, func(int, error) { done() }) },
		"AskRead": func(ctx actor.Context, done func()) {
			v.AskRead(ctx, func(*int, error) { done() })
		},
		"Client.Ask": func(ctx actor.Context, done func()) {
			client.Ask(ctx, []byte("1"), func(raft.Result, error) { done() })
		},
	} {
		var late atomic.Int64
		props := actor.PropsFromProducer(func() actor.Actor { return &asker{ask: ask, late: &late} })
		for range 30 {
			system.Root.Send(system.Root.Spawn(props), func(actor.Context) { panic("restart") })
			system.Root.Send(system.Root.Spawn(props), func(c actor.Context) { c.Stop(c.Self()) })
			addAll(t, v, 1)
		}
		p := newProbe(system)
		p.do(func(ctx actor.Context) { ask(ctx, func() { p.got <- name }) })
		if nextOf[string](t, p.got); late.Load() > 0 {
			t.Errorf("%s has called %d ended instances", name, late.Load())
		}
	}
}

func TestAskReadReportsTheEndOfTheValue(t *testing.T) {
	forMemberAndClient(t, func(t *testing.T, system *actor.ActorSystem, v *sumValue) {
		v.Close(t.Context())
		p := newProbe(system)
		p.do(func(ctx actor.Context) { v.AskRead(ctx, func(_ *int, err error) { p.got <- err }) })
		if err := nextOf[error](t, p.got); !errors.Is(err, raft.ErrClosed) {
			t.Errorf("got %v, want ErrClosed", err)
		}
	})
}
