package raftcluster

import (
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"github.com/asynkron/protoactor-go/cluster"
	"google.golang.org/protobuf/types/known/wrapperspb"
)

// A bell has the times at which the message "ring" has had its turns.
type bell struct {
	began time.Time
	mu    sync.Mutex
	rings []time.Duration // guarded by mu
}

var ring = wrapperspb.String("ring")

func (e *estate) newBell(then func(actor.Context)) *bell {
	b := &bell{began: time.Now()}
	e.onText(ring.Value, func(ctx actor.Context) {
		b.mu.Lock()
		b.rings = append(b.rings, time.Since(b.began).Truncate(time.Second))
		b.mu.Unlock()
		then(ctx)
	})
	return b
}

func (b *bell) expect(t *testing.T, seconds ...time.Duration) {
	t.Helper()
	b.mu.Lock()
	defer b.mu.Unlock()
	for k := range seconds {
		seconds[k] *= time.Second
	}
	if !slices.Equal(b.rings, seconds) {
		t.Errorf("got rings after %v, want %v", b.rings, seconds)
	}
}

// onStart has accounts run a function before their own start.
func (e *estate) onStart(start func(actor.Context)) {
	former := e.account.first.Load()
	e.account.set(func(ctx actor.Context) bool {
		if _, ok := ctx.Message().(*actor.Started); ok {
			start(ctx)
		}
		return former == nil || (*former)(ctx)
	})
}

func simulateAlone(t *testing.T, test func(*estate)) {
	simulateWith(t, 1, onePartition, func(e *estate) {
		e.awaitHealth()
		test(e)
	})
}

func stopGrain(ctx actor.Context) { ctx.Poison(ctx.Self()) }

func TestAStartDoesNotReplaceTheReminderThatHasCausedIt(t *testing.T) {
	remind := func(ctx actor.Context) { Remind(ctx, "r", 10*time.Second, ring) }
	for name, c := range map[string]struct{ start, then func(actor.Context) }{
		"Remind": {remind, func(ctx actor.Context) { remind(ctx); stopGrain(ctx) }},
		"a period": {func(ctx actor.Context) {
			SetReminder(ctx, Reminder{Name: "r", Period: 10 * time.Second, Message: ring})
		}, stopGrain},
	} {
		t.Run(name, func(t *testing.T) {
			simulateAlone(t, func(e *estate) {
				b := e.newBell(c.then)
				e.onStart(c.start)
				e.call("ann", "stop")
				time.Sleep(35 * time.Second)
				b.expect(e.T, 10, 20, 30)
			})
		})
	}
}

func TestTheStartOfAnIdleGrainChangesItsPeriod(t *testing.T) {
	every := func(period time.Duration) func(actor.Context) {
		return func(ctx actor.Context) {
			SetReminder(ctx, Reminder{Name: "r", Period: period, Message: ring})
		}
	}
	once := func(ctx actor.Context) { Remind(ctx, "r", 20*time.Second, ring) }
	for name, c := range map[string]struct {
		before, after func(actor.Context)
		want          []time.Duration
	}{
		"another period": {
			every(20 * time.Second), every(10 * time.Second), []time.Duration{20, 30, 40},
		},
		"a first period": {once, every(10 * time.Second), []time.Duration{20, 30, 40}},
		"no period":      {every(20 * time.Second), once, []time.Duration{20}},
	} {
		t.Run(name, func(t *testing.T) {
			simulateAlone(t, func(e *estate) {
				b := e.newBell(stopGrain)
				plain := e.account.first.Load()
				e.onStart(c.before)
				e.call("ann", "stop")
				e.account.first.Store(plain)
				e.onStart(c.after)
				time.Sleep(45 * time.Second)
				b.expect(e.T, c.want...)
			})
		})
	}
}

func TestSettingAPeriodAgainAddsNoTick(t *testing.T) {
	const period = 10 * time.Second
	for name, at := range map[string]func(began time.Time) time.Time{
		"from now": func(time.Time) time.Time { return time.Now() },
		"from the last tick": func(began time.Time) time.Time {
			return began.Add(time.Since(began).Truncate(period))
		},
	} {
		t.Run(name, func(t *testing.T) {
			simulateAlone(t, func(e *estate) {
				var b *bell
				set := func(ctx actor.Context) {
					SetReminder(ctx, Reminder{
						Name: "r", At: at(b.began), Period: period, Message: ring,
					})
				}
				b = e.newBell(set)
				e.onStart(set)
				for range 9 {
					e.call("ann", "stop")
					time.Sleep(3 * time.Second)
				}
				b.expect(e.T, 0, 10, 20)
			})
		})
	}
}

func TestAPeriodThatWasToBeginLaterBeginsNow(t *testing.T) {
	simulateAlone(t, func(e *estate) {
		b := e.newBell(stopGrain)
		for _, delay := range []time.Duration{time.Hour, 0} {
			e.onText("set", func(ctx actor.Context) {
				SetReminder(ctx, Reminder{
					Name: "r", At: time.Now().Add(delay), Period: 10 * time.Second, Message: ring,
				})
			})
			e.call("ann", "set")
		}
		time.Sleep(15 * time.Second)
		b.expect(e.T, 0, 10)
	})
}

func TestAStartDoesNotReplaceAReminderThatFails(t *testing.T) {
	simulateAlone(t, func(e *estate) {
		e.call("ann", "after 0s r panic")
		n := e.running()[0]
		n.awaitProblem(e.T, "operating.md): panic: as asked")
		e.onStart(func(ctx actor.Context) { Remind(ctx, "r", time.Hour, ring) })
		time.Sleep(20 * time.Second) // it now waits for its next attempt
		e.call("ann", "")
		time.Sleep(2 * time.Second)
		if !n.hasProblem("as asked") {
			e.Error("the reminder is gone")
		}
	})
}

func TestAReminderIsNotEarlyAfterASlowCommit(t *testing.T) {
	simulateAlone(t, func(e *estate) {
		disk := e.machines[0].Disk
		disk.SetSyncTime(400 * time.Millisecond)
		e.call("ann", "add 1")
		disk.Heal()
		b := e.newBell(stopGrain)
		e.call("ann", "after 2s r ring")
		time.Sleep(5 * time.Second)
		b.expect(e.T, 2)
	})
}

func TestAPeriodDoesNotDriftAndSkipsWhatItHasMissed(t *testing.T) {
	simulateAlone(t, func(e *estate) {
		b := e.newBell(func(actor.Context) { time.Sleep(3 * time.Second) })
		e.onText("set", func(ctx actor.Context) {
			SetReminder(ctx, Reminder{Name: "r", Period: 20 * time.Second, Message: ring})
		})
		until := func(seconds time.Duration) {
			time.Sleep(time.Until(b.began.Add(seconds * time.Second)))
		}
		e.call("ann", "set")
		until(30)
		e.call("ann", "set")
		until(45)
		e.crash(e.machines...)
		until(105)
		e.start(e.machines...)
		until(145)
		e.call("ann", "cancel r")
		until(200)
		if b.mu.Lock(); len(b.rings) > 2 && b.rings[2] < 115*time.Second {
			b.rings[2] = 105 * time.Second // the start takes a moment
		}
		b.mu.Unlock()
		b.expect(e.T, 20, 40, 105, 120, 140)
	})
}

func TestAReminderIsDueAtItsInstant(t *testing.T) {
	for name, c := range map[string]struct {
		at, period time.Duration
		want       []time.Duration
	}{
		"later": {at: 7 * time.Second, want: []time.Duration{7}},
		"over":  {at: -time.Hour, want: []time.Duration{0}},
		"a period from later on": {
			at: 7 * time.Second, period: 10 * time.Second, want: []time.Duration{7, 17},
		},
		"a period that has begun": {
			at: -time.Hour + 3*time.Second, period: 10 * time.Second, want: []time.Duration{3, 13},
		},
		"a period from now on": {period: 15 * time.Second, want: []time.Duration{0, 15}},
		"after 2262":           {at: 1<<63 - 1},
	} {
		t.Run(name, func(t *testing.T) {
			simulateAlone(t, func(e *estate) {
				b := e.newBell(stopGrain)
				e.onText("set", func(ctx actor.Context) {
					SetReminder(ctx, Reminder{
						Name: "r", At: b.began.Add(c.at), Period: c.period, Message: ring,
					})
				})
				e.call("ann", "set")
				time.Sleep(20 * time.Second)
				b.expect(e.T, c.want...)
			})
		})
	}
}

func TestAGrainListsItsRemindersWithTheChangesOfItsTurn(t *testing.T) {
	simulateAlone(t, func(e *estate) {
		list := func(ctx actor.Context) {
			var text []string
			for _, r := range Reminders(ctx) {
				left := time.Until(r.At).Round(time.Second)
				text = append(text, fmt.Sprint(r.Name, " ", left, " ",
					r.Period, " ", r.Message.(*wrapperspb.StringValue).Value))
			}
			e.account.charge(strings.Join(text, ", "))
		}
		e.onText("list", list)
		e.onText("change", func(ctx actor.Context) {
			Remind(ctx, "b", 0, nil)
			SetReminder(ctx, Reminder{
				Name: "a", Period: time.Minute, Message: wrapperspb.String("list"),
			})
			list(ctx)
		})
		e.onText("delete", func(ctx actor.Context) {
			Delete(ctx)
			Remind(ctx, "z", time.Second, wrapperspb.String("list"))
			list(ctx)
		})
		e.call("ann", "after 1h c add 1; after 2h b add 2")
		e.call("ann", "list")
		e.call("ann", "change")
		time.Sleep(61 * time.Second)
		e.call("ann", "delete")
		time.Sleep(2 * time.Second)
		e.expectCharges(
			"b 2h0m0s 0s add 2, c 1h0m0s 0s add 1",
			"a 1m0s 1m0s list, c 1h0m0s 0s add 1",
			"a 1m0s 1m0s list, c 59m0s 0s add 1",
			"z 1s 0s list",
			"")
	})
}

func TestAGrainSeesTheNameAndTheAttemptOfItsMessage(t *testing.T) {
	simulateAlone(t, func(e *estate) {
		e.onText("show", func(ctx actor.Context) {
			d := DeliveryOf(ctx)
			if e.account.charge(fmt.Sprint(d)); ctx.Sender() == nil && d.Attempt < 3 {
				panic("not yet")
			}
		})
		for _, script := range []string{"show", "after 0s fee show", "tell bob show"} {
			e.call("ann", script)
			time.Sleep(10 * time.Second)
		}
		e.expectCharges("{ 1}", "{fee 1}", "{fee 2}", "{fee 3}", "{ 1}", "{ 2}", "{ 3}")
	})
}

func TestAGrainWithManyRemindersDeletesItself(t *testing.T) {
	for name, crashes := range map[string]bool{"at once": false, "through a crash": true} {
		t.Run(name, func(t *testing.T) {
			simulateAlone(t, func(e *estate) {
				for k := range 12 {
					var script strings.Builder
					for n := range 1000 {
						fmt.Fprintf(&script, "after 2m a-long-name-%d-%d add 1;", k, n)
					}
					e.call("ann", script.String())
				}
				m := e.machines[0]
				// The reply follows the first of the batches.
				m.Disk.SetSyncTime(100 * time.Millisecond)
				e.call("ann", "delete; after 2m a-long-name-0-0 note spared")
				if crashes {
					e.crash(m)
					m.Disk.Heal()
					e.start(m)
				}
				time.Sleep(3 * time.Minute)
				e.expectAccount("ann", 0, "spared")
			})
		})
	}
}

// The grain's start sets a period, so any start after the deletion would bill it for ever.
func TestADeletedGrainIsNotStartedForWorkThatIsGone(t *testing.T) {
	for name, meanwhile := range map[string]struct {
		period time.Duration
		calls  int
	}{"its tick is due": {time.Second, 0}, "a call times out": {time.Minute, 1}} {
		t.Run(name, func(t *testing.T) {
			simulateAlone(t, func(e *estate) {
				e.onStart(func(ctx actor.Context) {
					SetReminder(ctx, Reminder{
						Name: "r", Period: meanwhile.period, Message: wrapperspb.String("charge"),
					})
				})
				n := e.running()[0]
				for range meanwhile.calls {
					time.AfterFunc(time.Second, func() {
						_, _ = n.call("ann", "", cluster.WithTimeout(500*time.Millisecond))
					})
				}
				e.call("ann", "sleep 3s; delete")
				time.Sleep(2 * time.Minute)
				e.expectCharges()
			})
		})
	}
}
