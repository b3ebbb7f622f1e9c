package reenter

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"
)

// The test also fails if a version of Proto.Actor has changed the field of the actor's state.
func TestAStoppedActorLeavesTheNextOfItsNameAlone(t *testing.T) {
	// late waits until the next actor has the name, and then asks for a callback and an event.
	late := func(ctx actor.Context) {
		time.Sleep(time.Second)
		Callback(ctx, func(int, error) { t.Error("a stopped actor has got a callback") })(0, nil)
		go Of(ctx).Stream(Of(ctx).Subscribing()).Send("of the former actor", 1)
	}
	inStopped := func(ctx actor.Context) {
		if _, ok := ctx.Message().(*actor.Stopped); ok {
			late(ctx)
		}
	}
	inMiddleware := func(next actor.ReceiverFunc) actor.ReceiverFunc {
		return func(ctx actor.ReceiverContext, envelope *actor.MessageEnvelope) {
			if _, ok := envelope.Message.(*actor.Stopped); ok {
				late(ctx.(actor.Context))
			}
			next(ctx, envelope)
		}
	}
	inContinuation := func(ctx actor.Context) {
		if _, ok := ctx.Message().(*actor.Started); ok {
			future := actor.NewFuture(ctx.ActorSystem(), time.Millisecond)
			ctx.ReenterAfter(future, func(any, error) { late(ctx) })
			process := processOf(ctx.ActorSystem(), ctx.Self())
			process.SendSystemMessage(ctx.Self(), &actor.Stop{}) // as a parent does
			time.Sleep(2 * time.Millisecond)
		}
	}
	decorator := actor.WithContextDecorator(decorateContext)
	for name, props := range map[string]*actor.Props{
		"Stopped":            actor.PropsFromFunc(inStopped),
		"Stopped, decorated": actor.PropsFromFunc(inStopped, decorator),
		"a continuation":     actor.PropsFromFunc(inContinuation),
		"middleware": actor.PropsFromFunc(func(actor.Context) {},
			actor.WithReceiverMiddleware(inMiddleware)),
	} {
		for _, nextAsksAfter := range []time.Duration{0, 2 * time.Second} {
			t.Run(name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					got := replaceActor(t, props, nextAsksAfter)
					if want := []string{"callback", "event"}; !slices.Equal(got, want) {
						t.Errorf("the next actor has got %q, want %q", got, want)
					}
				})
			})
		}
	}
}

// replaceActor stops an actor, and returns what the next one of its name gets. That one asks for a
// callback and an event after a time.
func replaceActor(t *testing.T, former *actor.Props, asksAfter time.Duration) (got []string) {
	system := newSilentSystem(t)
	pid, _ := system.Root.SpawnNamed(former, "session")
	time.Sleep(10 * time.Millisecond)
	system.Root.Stop(pid)
	synctest.Wait()
	next, err := system.Root.SpawnNamed(actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case *actor.Started:
			time.Sleep(asksAfter)
			finish := Callback(ctx, func(int, error) { got = append(got, "callback") })
			time.AfterFunc(3*time.Second, func() { finish(0, nil) })
			go sendEach(Of(ctx).Stream(Of(ctx).Subscribing()), 4*time.Second, 1, "event")
		case string:
			got = append(got, m)
		}
	}), "session")
	if err != nil {
		t.Fatal(err)
	}
	time.Sleep(time.Minute)
	_ = system.Root.StopFuture(next).Wait()
	return got
}
