package reenter

import (
	"log/slog"
	"math/rand/v2"
	"runtime"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"
)

func TestCallbacksHaveTheirMessagesAndTheOrderOfTheirOutcomes(t *testing.T) {
	const count = 100
	ascending := slices.Sorted(slices.Values(rand.Perm(count)))
	descending := slices.Clone(ascending)
	slices.Reverse(descending)
	for name, order := range map[string][]int{
		"ascending": ascending, "descending": descending, "random": rand.Perm(count),
	} {
		for _, burst := range []int{1, 7, count} {
			got := finishInOrder(t, order, burst, actor.NewDefaultDispatcher(300))
			if !slices.Equal(got, order) {
				t.Errorf("%s, in bursts of %d: got %v, want %v", name, burst, got, order)
			}
		}
		got := finishInOrder(t, order, 7, actor.NewSynchronizedDispatcher(300))
		if !slices.Equal(got, order) {
			t.Errorf("%s, without a goroutine: got %v, want %v", name, got, order)
		}
	}
}

// finishInOrder has an actor ask for a callback for each number, and returns the messages in the
// turns of the callbacks. After each burst of outcomes, their callbacks must have been called.
func finishInOrder(t *testing.T, order []int, burst int, d actor.Dispatcher) (got []int) {
	synctest.Test(t, func(t *testing.T) {
		system := newSilentSystem(t)
		var finishers []func(int, error)
		pid := system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
			if _, ok := ctx.Message().(int); !ok {
				return
			}
			sender := ctx.Sender()
			finishers = append(finishers, Callback(ctx, func(n int, _ error) {
				if got = append(got, n); ctx.Message() != n || ctx.Sender() != sender {
					t.Errorf("callback %d has the message %v of %v", n, ctx.Message(), ctx.Sender())
				}
			}))
		}, actor.WithDispatcher(d)))
		for n := range order {
			system.Root.RequestWithCustomSender(pid, n, system.NewLocalPID("sender"))
		}
		synctest.Wait()
		for i, n := range order {
			if finishers[n](n, nil); (i+1)%burst != 0 {
				continue
			}
			if synctest.Wait(); len(got) != i+1 {
				t.Fatalf("got %d calls after %d outcomes", len(got), i+1)
			}
		}
		synctest.Wait()
		expectNoFuture(t, system)
		_ = system.Root.StopFuture(pid).Wait()
	})
	return got
}

func TestCallbacksOfASeriesHaveTheirMessagesAndTheOrderOfTheirRequests(t *testing.T) {
	const count = 5 * wakeUpTurnsMax
	ascending := slices.Sorted(slices.Values(rand.Perm(count)))
	for name, dispatcher := range map[string]actor.Dispatcher{
		"default":      actor.NewDefaultDispatcher(300),
		"synchronized": actor.NewSynchronizedDispatcher(300),
	} {
		for _, order := range [][]int{ascending, rand.Perm(count)} {
			for _, burst := range []int{1, 7, count} {
				if got := finishSeries(t, order, burst, dispatcher); !slices.Equal(got, ascending) {
					t.Errorf("%s dispatcher, outcomes %v in bursts of %d: got %v, want %v",
						name, order, burst, got, ascending)
				}
			}
		}
	}
}

// finishSeries is finishInOrder for a series. After each burst of outcomes, the callbacks before
// the first missing outcome must have been called, and no others.
func finishSeries(t *testing.T, order []int, burst int, d actor.Dispatcher) (got []int) {
	synctest.Test(t, func(t *testing.T) {
		system, series := newSilentSystem(t), new(Order)
		var finishers []func(int, error)
		pid := system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
			if _, ok := ctx.Message().(int); !ok {
				return
			}
			finishers = append(finishers, orderedCallback(ctx, series, func(n int, _ error) {
				if got = append(got, n); ctx.Message() != n {
					t.Errorf("callback %d has the message %v", n, ctx.Message())
				}
			}))
		}, actor.WithDispatcher(d)))
		for n := range order {
			system.Root.Send(pid, n)
		}
		synctest.Wait()
		for i, n := range order {
			if finishers[n](n, nil); (i+1)%burst != 0 {
				continue
			}
			due := slices.Min(append(slices.Clone(order[i+1:]), len(order)))
			if synctest.Wait(); len(got) != due {
				t.Fatalf("got %d calls after %d outcomes, want %d", len(got), i+1, due)
			}
		}
		synctest.Wait()
		expectNoFuture(t, system)
		_ = system.Root.StopFuture(pid).Wait()
	})
	return got
}

func TestASeriesGoesOnAfterCallbacksThatAskAgainAndPanic(t *testing.T) {
	const ahead, count = 5, 3 * wakeUpTurnsMax
	resume := actor.NewOneForOneStrategy(0, 0, func(any) actor.Directive {
		return actor.ResumeDirective
	})
	for name, dispatcher := range map[string]actor.Dispatcher{
		"default":      actor.NewDefaultDispatcher(300),
		"synchronized": actor.NewSynchronizedDispatcher(300),
	} {
		synctest.Test(t, func(t *testing.T) {
			system, series := newSilentSystem(t), new(Order)
			var finishers []func(int, error)
			var got []int
			var ask func(ctx actor.Context)
			ask = func(ctx actor.Context) {
				finishers = append(finishers, orderedCallback(ctx, series, func(n int, _ error) {
					got = append(got, n)
					ask(ctx)
					panic("on purpose")
				}))
			}
			child := actor.PropsFromFunc(func(ctx actor.Context) {
				for len(finishers) < ahead {
					ask(ctx)
				}
			}, actor.WithDispatcher(dispatcher))
			parent := system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
				if _, ok := ctx.Message().(*actor.Started); ok {
					ctx.Spawn(child)
				}
			}, actor.WithSupervisor(resume)))
			synctest.Wait()
			for n := 0; n < min(count, len(finishers)); n++ {
				finishers[n](n, nil)
				time.Sleep(resumePauseMax)
				synctest.Wait()
			}
			if len(got) != count || !slices.IsSorted(got) {
				t.Errorf("%s dispatcher: got %v, want the numbers below %d", name, got, count)
			}
			_ = system.Root.StopFuture(parent).Wait()
		})
	}
}

func TestCallbacksOfASeriesShareTheirFutures(t *testing.T) {
	const count = 10 * wakeUpTurnsMax
	synctest.Test(t, func(t *testing.T) {
		system, series, called := newSilentSystem(t), new(Order), 0
		var first uint64
		pid := system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
			if _, ok := ctx.Message().(*actor.Started); !ok {
				return
			}
			first = atomic.LoadUint64(&system.ProcessRegistry.SequenceID)
			finishers := make([]func(int, error), count)
			for i := range finishers {
				finishers[i] = orderedCallback(ctx, series, func(int, error) { called++ })
			}
			for i, finish := range finishers {
				finish(i, nil)
			}
		}, actor.WithContextDecorator(decorateContext)))
		synctest.Wait()
		processes := atomic.LoadUint64(&system.ProcessRegistry.SequenceID) - first
		if want := uint64(count/wakeUpTurnsMax + 1); called != count || processes != want {
			t.Errorf("got %d calls with %d futures and watchers, want %d with %d",
				called, processes, count, want)
		}
		_ = system.Root.StopFuture(pid).Wait()
	})
}

func TestCallbacksInRandomOrderCostAConstantNumberOfAllocations(t *testing.T) {
	const count, allocationsMax = 500, 20
	synctest.Test(t, func(t *testing.T) {
		system, called := newSilentSystem(t), 0
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		pid := system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
			if _, ok := ctx.Message().(*actor.Started); !ok {
				return
			}
			finishers := make([]func(int, error), count)
			for i := range finishers {
				finishers[i] = Callback(ctx, func(int, error) { called++ })
			}
			for _, i := range rand.Perm(count) {
				finishers[i](i, nil)
			}
		}))
		synctest.Wait()
		runtime.ReadMemStats(&after)
		each := (after.Mallocs - before.Mallocs) / count
		if called != count || each > allocationsMax {
			t.Errorf("got %d calls with %d allocations each, want %d with at most %d",
				called, each, count, allocationsMax)
		}
		_ = system.Root.StopFuture(pid).Wait()
	})
}

// An obedient actor calls the functions that it gets. It has a size, so each one has its address.
type obedient struct{ _ byte }

func (*obedient) Receive(ctx actor.Context) {
	if f, ok := ctx.Message().(func(actor.Context)); ok {
		f(ctx)
	}
}

func TestAnOutcomeForAnEndedInstanceCallsNothingAndLeavesNoFuture(t *testing.T) {
	props := actor.PropsFromProducer(func() actor.Actor { return new(obedient) },
		actor.WithSupervisor(actor.NewAllForOneStrategy(1, time.Second, actor.DefaultDecider)))
	fail := func(actor.Context) { panic("restart") }
	for name, end := range map[string]func(root *actor.RootContext, own, sibling *actor.PID){
		"stopped":   func(root *actor.RootContext, own, _ *actor.PID) { root.Stop(own) },
		"restarted": func(root *actor.RootContext, own, _ *actor.PID) { root.Send(own, fail) },
		"restarted with a sibling": func(root *actor.RootContext, _, sibling *actor.PID) {
			root.Send(sibling, fail)
		},
	} {
		synctest.Test(t, func(t *testing.T) {
			system := newSilentSystem(t)
			var own, sibling *actor.PID
			var finish func(int, error)
			parent := system.Root.Spawn(props)
			system.Root.Send(parent, func(ctx actor.Context) {
				own, sibling = ctx.Spawn(props), ctx.Spawn(props)
				ctx.Send(own, func(ctx actor.Context) {
					finish = Callback(ctx, func(int, error) { t.Errorf("%s: got a call", name) })
				})
			})
			synctest.Wait()
			end(system.Root, own, sibling)
			synctest.Wait()
			finish(0, nil)
			synctest.Wait()
			expectNoFuture(t, system)
			_ = system.Root.StopFuture(parent).Wait()
		})
	}
}

// newSilentSystem returns an actor system for a test in fake time.
func newSilentSystem(t *testing.T) *actor.ActorSystem {
	silent := func(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) }
	system := actor.NewActorSystem(actor.WithLoggerFactory(silent))
	t.Cleanup(func() {
		time.Sleep(time.Minute) // for the throttle of dead letters
		system.Shutdown()
	})
	return system
}

func expectNoFuture(t *testing.T, system *actor.ActorSystem) {
	t.Helper()
	for _, bucket := range system.ProcessRegistry.LocalPIDs.LocalPIDs {
		if bucket.IsEmpty() { // Keys starts a goroutine for each shard
			continue
		}
		if i := slices.IndexFunc(bucket.Keys(), isFuture); i >= 0 {
			t.Errorf("%s is left over", bucket.Keys()[i])
		}
	}
}

func isFuture(id string) bool { return strings.HasPrefix(id, "future") }

func orderedCallback(ctx actor.Context, order *Order, done func(int, error)) func(int, error) {
	finish, _ := OrderedCallback(ctx, order, done)
	return finish
}

// The test also fails if a version of Proto.Actor has changed the context's field for the message.
func TestOnlyADecoratedContextNeedsFutures(t *testing.T) {
	for _, isDecorated := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			var finishers []func(int, error)
			var got []any
			var order Order
			var options []actor.PropsOption
			if isDecorated {
				options = append(options, actor.WithContextDecorator(decorateContext))
			}
			system := newSilentSystem(t)
			pid := system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
				if _, isNumber := ctx.Message().(int); !isNumber {
					return
				}
				finish, i := OrderedCallback(ctx, &order, func(int, error) {
					got = append(got, ctx.Message())
				})
				if finishers = append(finishers, finish); isDecorated != (i.message == nil) {
					t.Errorf("got the field %v with a decorator: %v", i.message, isDecorated)
				}
			}, options...))
			for k := range 3 {
				system.Root.Send(pid, k)
			}
			synctest.Wait()
			for _, finish := range slices.Backward(finishers) {
				finish(0, nil)
			}
			if synctest.Wait(); !slices.Equal(got, []any{0, 1, 2}) {
				t.Errorf("got the messages %v, want 0, 1 and 2", got)
			}
		})
	}
}

func decorateContext(next actor.ContextDecoratorFunc) actor.ContextDecoratorFunc {
	return func(ctx actor.Context) actor.Context { return &struct{ actor.Context }{next(ctx)} }
}
