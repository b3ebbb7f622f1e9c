package reenter

import (
	"context"
	"errors"
	"log/slog"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"
)

// poison fails the test if the actor outlives the call.
func (a *subject) poison(t *testing.T, limit time.Duration) error {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), limit)
	defer cancel()
	err := Poison(ctx, a.system, a.pid)
	if time.Sleep(time.Millisecond); processOf(a.system, a.pid) != nil {
		t.Error("the actor still runs")
	}
	return err
}

// askLater is ask with an outcome after a second.
func (a *subject) askLater(ctx actor.Context, name string, then func()) {
	time.AfterFunc(time.Second, a.ask(ctx, nil, name, then))
}

func TestPoisonAwaitsTheMailboxAndChainsOfCallbacks(t *testing.T) {
	for name, mailbox := range mailboxes {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a := newSubject(t, actor.DefaultSupervisorStrategy(), actor.WithMailbox(mailbox))
				a.do(func(actor.Context) { time.Sleep(time.Second) })
				a.do(func(ctx actor.Context) {
					a.askLater(ctx, "first", func() { a.askLater(ctx, "second", nil) })
				})
				if err := a.poison(t, time.Minute); err != nil {
					t.Error(err)
				}
				if name == "hidden" {
					a.expect(t, "touch", "first", "second")
				} else {
					a.expect(t, "first", "second")
				}
			})
		})
	}
}

func TestPoisonStopsAnActorWithoutCallbacksAfterItsMailbox(t *testing.T) {
	for name, mailbox := range mailboxes {
		synctest.Test(t, func(t *testing.T) {
			a := newSubject(t, actor.DefaultSupervisorStrategy(), actor.WithMailbox(mailbox))
			a.system.Root.Send(a.pid, "message")
			if err := errors.Join(a.poison(t, time.Minute), a.poison(t, time.Minute)); err != nil ||
				!slices.Contains(a.got, "message") {
				t.Errorf("%s: got %q and %v, want the message", name, a.got, err)
			}
		})
	}
}

func TestLaterRequestsDoNotHoldUpPoison(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newSubject(t, actor.DefaultSupervisorStrategy())
		a.do(func(ctx actor.Context) { a.askLater(ctx, "callback", nil) })
		late := make(chan error, 1)
		time.AfterFunc(time.Millisecond, func() {
			late <- a.system.Root.RequestFuture(a.pid, "late", time.Minute).Wait()
		})
		if err := a.poison(t, time.Minute); err != nil {
			t.Error(err)
		}
		if err := <-late; !errors.Is(err, actor.ErrDeadLetter) {
			t.Errorf("a later request has got %v, want a dead letter", err)
		}
		a.expect(t, "callback")
	})
}

func TestPoisonEndsSubscriptionsAlsoThoseOfCallbacks(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newSubject(t, actor.DefaultSupervisorStrategy())
		subscribe := func(ctx actor.Context) {
			s := Of(ctx).Stream(Of(ctx).Subscribing())
			time.AfterFunc(time.Millisecond, func() { s.Send("event", 1) })
		}
		a.do(func(ctx actor.Context) {
			subscribe(ctx)
			a.askLater(ctx, "first", func() {
				subscribe(ctx)
				a.askLater(ctx, "second", nil)
			})
		})
		if err := a.poison(t, time.Minute); err != nil {
			t.Error(err)
		}
		a.expect(t, "first", "second")
	})
}

func TestPoisonStopsTheActorWhenItsContextEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newSubject(t, actor.DefaultSupervisorStrategy())
		a.do(func(ctx actor.Context) { a.askLater(ctx, "callback", nil) })
		if err := a.poison(t, time.Millisecond); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("got %v, want the error of the context", err)
		}
		time.Sleep(time.Minute)
		a.expect(t)
	})
}

func TestPoisonStopsAnActorWhoseCallbackPanics(t *testing.T) {
	for name, c := range map[string]struct {
		supervisor actor.SupervisorStrategy
		isLast     bool
		wantErr    string
		want       []string
	}{
		"restart": {actor.DefaultSupervisorStrategy(), false, "before 1 of", []string{"first"}},
		"stop":    {slowSupervisor{actor.StopDirective}, false, "before 1 of", []string{"first"}},
		"resume":  {slowSupervisor{actor.ResumeDirective}, false, "", []string{"first", "second"}},

		"restart after the last": {actor.DefaultSupervisorStrategy(), true, "", []string{"first"}},
		"resume after the last":  {slowSupervisor{actor.ResumeDirective}, true, "", []string{"first"}},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a := newSubject(t, c.supervisor)
				a.do(func(ctx actor.Context) {
					a.askLater(ctx, "first", func() {
						if !c.isLast {
							a.askLater(ctx, "second", nil)
						}
						panic("on purpose")
					})
				})
				err := a.poison(t, time.Minute)
				if (err == nil) != (c.wantErr == "") ||
					err != nil && !strings.Contains(err.Error(), c.wantErr) {
					t.Errorf("got %v, want %q", err, c.wantErr)
				}
				a.expect(t, c.want...)
			})
		})
	}
}

func TestPoisonReportsTheCallbacksThatAnEarlierMessageHasCost(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		a := newSubject(t, actor.DefaultSupervisorStrategy())
		a.do(func(ctx actor.Context) { a.askLater(ctx, "callback", nil) })
		a.do(func(actor.Context) {
			time.Sleep(10 * time.Millisecond)
			panic("on purpose")
		})
		time.Sleep(time.Millisecond)
		if err := a.poison(t, time.Minute); err == nil {
			t.Error("got no error, and the callback has not run")
		}
		a.expect(t)
	})
}

func TestPoisonReportsTheCallbacksOfInstancesThatBeginAfterIt(t *testing.T) {
	type turns = []func(*subject, actor.Context)
	ask := func(a *subject, ctx actor.Context) { a.askLater(ctx, "callback", nil) }
	fail := func(*subject, actor.Context) { panic("on purpose") }
	stop := func(_ *subject, ctx actor.Context) { ctx.Stop(ctx.Self()) }
	stopAndAsk := func(a *subject, ctx actor.Context) { stop(a, ctx); ask(a, ctx) }
	for name, c := range map[string]struct {
		turns turns
		want  string
	}{
		"a restart":                  {turns{ask, fail}, "before 1 of"},
		"two restarts":               {turns{ask, fail, ask, fail, ask}, "before 2 of"},
		"a stop":                     {turns{ask, stop}, "before 1 of"},
		"a stop before the question": {turns{stopAndAsk}, "before 1 of"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				a := newSubject(t, actor.DefaultSupervisorStrategy())
				a.do(func(actor.Context) { time.Sleep(time.Second) })
				for _, turn := range c.turns {
					a.do(func(ctx actor.Context) { turn(a, ctx) })
				}
				err := a.poison(t, time.Minute)
				if err == nil || !strings.Contains(err.Error(), c.want) {
					t.Errorf("got %v, want %q", err, c.want)
				}
			})
		})
	}
}

func TestPoisonIgnoresTheCallbacksOfAnEarlierFailureAndOfTheStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		system := newSilentSystem(t)
		pid := system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
			switch ctx.Message().(type) {
			case string:
				Callback(ctx, func(int, error) {})
				panic("on purpose")
			case *actor.Stopping, *actor.Stopped:
				Callback(ctx, func(int, error) {})
			}
		}))
		system.Root.Send(pid, "fail")
		time.Sleep(time.Second)
		if err := Poison(t.Context(), system, pid); err != nil {
			t.Error(err)
		}
	})
}

func TestPoisonWarnsOnceIfDescendantsLoseCallbacks(t *testing.T) {
	for name, c := range map[string]struct {
		outcomeAfter time.Duration
		want         []string
	}{
		"lost":   {time.Hour, []string{"callbacks=4"}},
		"called": {time.Millisecond, nil},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var log strings.Builder
				system := newSilentSystem(t)
				*system.Logger() = *slog.New(slog.NewTextHandler(&log,
					&slog.HandlerOptions{Level: slog.LevelWarn}))
				worker := actor.PropsFromFunc(func(ctx actor.Context) {
					if _, ok := ctx.Message().(*actor.Started); ok {
						finish := Callback(ctx, func(int, error) {})
						time.AfterFunc(c.outcomeAfter, func() { finish(0, nil) })
					}
				})
				pid, _ := system.Root.SpawnNamed(parentOf(worker, worker, parentOf(worker, worker)),
					"front")
				stranger, _ := system.Root.SpawnNamed(worker, "frontier")
				time.Sleep(time.Second)
				began := time.Now()
				if err := Poison(t.Context(), system, pid); err != nil || time.Since(began) > 0 {
					t.Errorf("got %v after %v, want nil at once", err, time.Since(began))
				}
				_ = system.Root.StopFuture(stranger).Wait()
				got := regexp.MustCompile(`callbacks=\d+`).FindAllString(log.String(), -1)
				if !slices.Equal(got, c.want) {
					t.Errorf("got the records %q, want %q", log.String(), c.want)
				}
			})
		})
	}
}

func parentOf(children ...*actor.Props) *actor.Props {
	return actor.PropsFromFunc(func(ctx actor.Context) {
		if _, ok := ctx.Message().(*actor.Started); ok {
			for _, child := range children {
				ctx.Spawn(child)
			}
		}
	})
}

func TestPoisonRefusesWhatItCannotStop(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		system := newSilentSystem(t)
		for want, pid := range map[string]*actor.PID{
			"another actor system": actor.NewPID("db2:7001", "service"),
			"not an actor":         system.NewLocalPID("eventstream"),
			"#graceful-shutdown":   system.NewLocalPID("eventstream"),
		} {
			if err := Poison(t.Context(), system, pid); err == nil ||
				!strings.Contains(err.Error(), want) {
				t.Errorf("%v: got %v, want %q", pid, err, want)
			}
		}
	})
}
