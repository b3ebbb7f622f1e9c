package reenter

import (
	"fmt"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"
)

// A wrappedMailbox is a user's mailbox around Proto.Actor's. A hiddenMailbox conceals that one.
type (
	wrappedMailbox struct{ actor.Mailbox }
	hiddenMailbox  struct{ concealed }
	concealed      interface{ actor.Mailbox }
)

var mailboxes = map[string]actor.MailboxProducer{
	"standard": actor.Unbounded(),
	"bounded":  actor.Bounded(64),
	"wrapped":  func() actor.Mailbox { return wrappedMailbox{actor.Unbounded()()} },
	"hidden":   func() actor.Mailbox { return &hiddenMailbox{actor.Unbounded()()} },
}

// A slowSupervisor decides after nearly a second, and publishes no event.
type slowSupervisor struct{ directive actor.Directive }

func (s slowSupervisor) HandleFailure(
	_ *actor.ActorSystem, parent actor.Supervisor, child *actor.PID, _ *actor.RestartStatistics,
	_, _ any,
) {
	act := map[actor.Directive]func(...*actor.PID){
		actor.ResumeDirective: parent.ResumeChildren, actor.RestartDirective: parent.RestartChildren,
		actor.StopDirective: parent.StopChildren,
	}[s.directive]
	time.AfterFunc(950*time.Millisecond, func() { act(child) })
}

// A subject is an actor that calls the functions in its mailbox, and records all else that it gets.
type subject struct {
	system *actor.ActorSystem
	pid    *actor.PID
	mu     sync.Mutex
	got    []string
}

func (a *subject) record(what string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.got = append(a.got, what)
}

func newSubject(t *testing.T, s actor.SupervisorStrategy, options ...actor.PropsOption) *subject {
	a := &subject{system: newSilentSystem(t)}
	a.pid = a.system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		switch m := ctx.Message().(type) {
		case func(actor.Context):
			m(ctx)
		case *actor.Started, *actor.Restarting, *actor.Stopping, *actor.Stopped:
		case *actor.Touch:
			a.record("touch")
		default:
			a.record(fmt.Sprint(m))
		}
	}, append(options, actor.WithGuardian(s))...))
	t.Cleanup(func() { a.system.Root.Stop(a.pid) })
	return a
}

func (a *subject) do(turn func(actor.Context)) { a.system.Root.Send(a.pid, turn) }

// ask returns the function that leads to a callback, which records its name.
func (a *subject) ask(ctx actor.Context, order *Order, name string, then func()) (finish func()) {
	done := orderedCallback(ctx, order, func(int, error) {
		if a.record(name); then != nil {
			then()
		}
	})
	return func() { done(0, nil) }
}

func (a *subject) expect(t *testing.T, want ...string) {
	t.Helper()
	synctest.Wait()
	a.mu.Lock()
	defer a.mu.Unlock()
	if !slices.Equal(a.got, want) {
		t.Errorf("got %q, want %q", a.got, want)
	}
}

// queueTurns has two callbacks and an event wait in the mailbox's system queue.
func (a *subject) queueTurns(ctx actor.Context) {
	order, i := new(Order), Of(ctx)
	a.ask(ctx, order, "first", nil)()
	a.ask(ctx, order, "second", nil)()
	time.Sleep(time.Millisecond)
	go i.Stream(i.Subscribing()).Send("event", 1)
	time.Sleep(time.Millisecond)
}

// failures are the turns in which an actor panics while further turns are due.
var failures = map[string]func(a *subject, ctx actor.Context){
	"message": func(a *subject, ctx actor.Context) {
		a.queueTurns(ctx)
		panic("on purpose")
	},
	"callback": func(a *subject, ctx actor.Context) {
		Callback(ctx, func(int, error) { panic("on purpose") })(0, nil)
		time.Sleep(time.Millisecond)
		a.queueTurns(ctx)
	},
	"continuation of the actor": func(a *subject, ctx actor.Context) {
		ctx.ReenterAfter(actor.NewFuture(a.system, 0), func(any, error) { panic("on purpose") })
		time.Sleep(time.Millisecond)
		a.queueTurns(ctx)
	},
}

func TestAFailedActorGetsNothingUnlessItIsResumed(t *testing.T) {
	supervisors := map[string]actor.SupervisorStrategy{
		"backoff": actor.NewExponentialBackoffStrategy(time.Minute, time.Second),
		"restart": slowSupervisor{actor.RestartDirective},
		"stop":    slowSupervisor{actor.StopDirective},
		"resume":  slowSupervisor{actor.ResumeDirective},
	}
	for _, mailbox := range []string{"standard", "bounded", "wrapped"} {
		for failure, fail := range failures {
			for name, supervisor := range supervisors {
				t.Run(fmt.Sprint(mailbox, "/", failure, "/", name), func(t *testing.T) {
					synctest.Test(t, func(t *testing.T) {
						a := newSubject(t, supervisor, actor.WithMailbox(mailboxes[mailbox]))
						a.do(func(ctx actor.Context) { fail(a, ctx) })
						time.Sleep(900 * time.Millisecond)
						a.expect(t)
						if time.Sleep(time.Second); name == "resume" {
							a.expect(t, "first", "event", "second")
						} else {
							a.expect(t)
						}
					})
				})
			}
		}
	}
}

func TestAPanicOfACallbackIsSeenBehindAnyMailbox(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newSubject(t, slowSupervisor{actor.ResumeDirective},
			actor.WithMailbox(mailboxes["hidden"]))
		a.do(func(ctx actor.Context) { failures["callback"](a, ctx) })
		time.Sleep(900 * time.Millisecond)
		a.expect(t)
		time.Sleep(time.Second)
		a.expect(t, "touch", "first", "event", "second")
	})
}

func TestNothingRunsAfterAnActorHasStoppedItself(t *testing.T) {
	for name, mailbox := range mailboxes {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a := newSubject(t, actor.DefaultSupervisorStrategy(), actor.WithMailbox(mailbox))
				a.do(func(ctx actor.Context) {
					a.queueTurns(ctx)
					ctx.Stop(ctx.Self())
				})
				time.Sleep(time.Second)
				a.expect(t)
			})
		})
	}
}

func TestTheTurnsOfAHealthyActorPrecedeItsMailbox(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newSubject(t, actor.DefaultSupervisorStrategy())
		a.do(func(ctx actor.Context) {
			ctx.Send(ctx.Self(), "message")
			a.queueTurns(ctx)
		})
		time.Sleep(time.Second)
		a.expect(t, "first", "event", "second", "message")
	})
}
