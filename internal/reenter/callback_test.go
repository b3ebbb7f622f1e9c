package reenter

import (
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/asynkron/protoactor-go/actor"
)

func TestCallbacksHaveTheirMessagesAndTheOrderOfTheirOutcomes(t *testing.T) {
	const count = 20 * sharersMax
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
		silent := func(*actor.ActorSystem) *slog.Logger { return slog.New(slog.DiscardHandler) }
		system := actor.NewActorSystem(actor.WithLoggerFactory(silent))
		defer system.Shutdown()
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
		for _, bucket := range system.ProcessRegistry.LocalPIDs.LocalPIDs {
			if i := slices.IndexFunc(bucket.Keys(), isFuture); i >= 0 {
				t.Errorf("%s is left over", bucket.Keys()[i])
			}
		}
		_ = system.Root.StopFuture(pid).Wait()
		time.Sleep(time.Minute) // for the throttle of dead letters
	})
	return got
}

func isFuture(id string) bool { return strings.HasPrefix(id, "future") }
