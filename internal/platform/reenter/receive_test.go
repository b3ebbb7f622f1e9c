package reenter

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"
)

// A quietEvent leaves the receive timeout alone.
type quietEvent struct{}

func (quietEvent) NotInfluenceReceiveTimeout() {}

// A privateContext holds the context in an unexported field.
type (
	privateContext   struct{ concealedContext }
	concealedContext interface{ actor.Context }
)

// A generatedContext wraps a context as a generated grain does, without a decorator.
type generatedContext struct{ actor.Context }

// The test also fails if a version of Proto.Actor has changed the field of its timer.
func TestEventsAffectTheReceiveTimeoutLikeOtherMessages(t *testing.T) {
	const timeout, events, pause = 3 * time.Second, 5, time.Second
	own := func(ctx actor.Context) actor.Context { return ctx }
	decorator := actor.WithContextDecorator(decorateContext)
	contexts := map[string]struct {
		wrap    func(actor.Context) actor.Context
		options []actor.PropsOption
	}{
		"plain":     {own, nil},
		"decorated": {own, []actor.PropsOption{decorator}},
		"decorated, with a hidden mailbox": {
			own, []actor.PropsOption{decorator, actor.WithMailbox(mailboxes["hidden"])},
		},
		"generated": {func(ctx actor.Context) actor.Context { return &generatedContext{ctx} }, nil},
		"wrapped twice": {func(ctx actor.Context) actor.Context {
			return privateContext{ctx}
		}, []actor.PropsOption{decorator}},
	}
	cases := map[string]struct {
		event any
		want  []time.Duration
	}{
		"quick events": {"event", []time.Duration{events*pause + timeout}},
		"quiet events": {quietEvent{}, []time.Duration{timeout}},
		"slow events": {
			func(actor.Context) { time.Sleep(2 * timeout) },
			[]time.Duration{pause + events*2*timeout + timeout},
		},
		"events that cancel it": {func(ctx actor.Context) { ctx.CancelReceiveTimeout() }, nil},
		"events that set it": {
			func(ctx actor.Context) { ctx.SetReceiveTimeout(ctx.ReceiveTimeout() + pause) },
			[]time.Duration{events*pause + timeout + events*pause},
		},
	}
	for kind, k := range contexts {
		for name, c := range cases {
			t.Run(kind+"/"+name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					system, began := newSilentSystem(t), time.Now()
					var got []time.Duration
					pid := system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
						switch m := ctx.Message().(type) {
						case *actor.Started:
							i := Of(k.wrap(ctx))
							go sendEach(i.Stream(i.Life()), pause, events, c.event)
							ctx.SetReceiveTimeout(timeout)
						case func(actor.Context):
							m(ctx)
						case *actor.ReceiveTimeout:
							got = append(got, time.Since(began))
						}
					}, k.options...))
					time.Sleep(time.Hour)
					if _ = system.Root.StopFuture(pid).Wait(); !slices.Equal(got, c.want) {
						t.Errorf("got timeouts after %v, want %v", got, c.want)
					}
				})
			})
		}
	}
}

func sendEach(s *Stream, pause time.Duration, count int, event any) {
	for range count {
		time.Sleep(pause)
		s.Send(event, 1)
	}
}

func TestOnlyTheEventsOfAPlainContextPassTheMiddleware(t *testing.T) {
	for isDecorated, want := range map[bool]int{false: 1, true: 0} {
		synctest.Test(t, func(t *testing.T) {
			seen := make(chan struct{}, 2)
			count := func(next actor.ReceiverFunc) actor.ReceiverFunc {
				return func(ctx actor.ReceiverContext, envelope *actor.MessageEnvelope) {
					if envelope.Message == "event" {
						seen <- struct{}{}
					}
					next(ctx, envelope)
				}
			}
			options := []actor.PropsOption{actor.WithReceiverMiddleware(count)}
			if isDecorated {
				options = append(options, actor.WithContextDecorator(decorateContext))
			}
			a := newSubject(t, actor.DefaultSupervisorStrategy(), options...)
			a.do(func(ctx actor.Context) {
				ctx.SetReceiveTimeout(time.Hour)
				go Of(ctx).Stream(Of(ctx).Life()).Send("event", 1)
			})
			if a.expect(t, "event"); len(seen) != want {
				t.Errorf("decorated: %t: got %d events, want %d", isDecorated, len(seen), want)
			}
		})
	}
}
