package reenter

import (
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/asynkron/protoactor-go/actor"
)

func TestAnUnorderedCallbackWaitsOnlyForItsOwnOutcome(t *testing.T) {
	const count = 3 * wakeUpTurnsMax
	decorate := func(next actor.ContextDecoratorFunc) actor.ContextDecoratorFunc {
		return func(ctx actor.Context) actor.Context { return struct{ actor.Context }{next(ctx)} }
	}
	for name, options := range map[string][]actor.PropsOption{
		"default":      nil,
		"synchronized": {actor.WithDispatcher(actor.NewSynchronizedDispatcher(300))},
		"decorated":    {actor.WithContextDecorator(decorate)},
	} {
		for _, burst := range []int{1, 8, count} {
			t.Run(name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					finishUnordered(t, rand.Perm(count), burst, options)
				})
			})
		}
	}
}

// finishUnordered has an actor ask for a callback for each number. After each burst of outcomes,
// their callbacks must have been called once, and no others.
func finishUnordered(t *testing.T, order []int, burst int, options []actor.PropsOption) {
	system := newSilentSystem(t)
	var got []int
	var finishers []func(*int, error)
	pid := system.Root.Spawn(actor.PropsFromFunc(func(ctx actor.Context) {
		if _, ok := ctx.Message().(int); !ok {
			return
		}
		finish, _ := UnorderedCallback(ctx, func(n *int, _ error) {
			if got = append(got, *n); ctx.Message() != *n || Of(ctx).Outcome[*int]() != n {
				t.Errorf("callback %d has the message %v, or a wrong Outcome", *n, ctx.Message())
			}
		})
		finishers = append(finishers, finish)
	}, options...))
	for n := range order {
		system.Root.Send(pid, n)
	}
	synctest.Wait()
	for k, n := range order {
		if finishers[n](&n, nil); (k+1)%burst != 0 {
			continue
		}
		synctest.Wait()
		want := slices.Sorted(slices.Values(order[:k+1]))
		if slices.Sort(got); !slices.Equal(got, want) {
			t.Fatalf("got the callbacks %v, want %v", got, want)
		}
	}
	_ = system.Root.StopFuture(pid).Wait()
}
