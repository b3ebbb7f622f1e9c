package producttest

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

func countTexts(count *int, _ string) (int, error) {
	*count++
	return *count, nil
}

type textCounter = raftactor.Value[int, string, int]

// watchCount runs a loop that requires each command in order, and calls pause after each.
func watchCount(ctx context.Context, t *testing.T, v *textCounter, pause func()) *atomic.Int64 {
	count, ended := new(atomic.Int64), make(chan struct{})
	t.Cleanup(func() { <-ended })
	go func() {
		defer close(ended)
		for change, err := range v.Watch(ctx) {
			if err != nil {
				if ctx.Err() == nil {
					t.Error(err)
				}
				return
			}
			if last := count.Swap(int64(*change.State)); last != 0 && change.Result != int(last)+1 {
				t.Errorf("got the result %d after %d", change.Result, last)
			}
			if change.Command != nil {
				pause()
			}
		}
	}()
	return count
}

func TestTheWatchersOfAClientShareItsLink(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		member, far := w.Founder(), w.Process()
		// The small segments of the simulation would shorten the log.
		member.Options.Dir, member.Options.InMemory = "", true
		own, err := raftactor.Open(member.System, "texts", member.Options, countTexts)
		must(t, err)
		defer own.Close(context.Background())
		propose := func(count, bytes int, pause time.Duration) {
			for range count {
				_, err := own.Propose(patient(t), strings.Repeat("x", bytes))
				must(t, err)
				time.Sleep(pause)
			}
		}
		propose(1, 1, 0)
		client, err := raftactor.Connect(far.System, "texts", member.Address,
			raftactor.Options{Insecure: true}, countTexts)
		must(t, err)
		defer client.Close(context.Background())
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		expectAt := func(want int64, counts ...*atomic.Int64) {
			t.Helper()
			time.Sleep(time.Second)
			for k, count := range counts {
				if got := count.Load(); got != want {
					t.Errorf("watcher %d is at %d, want %d", k, got, want)
				}
			}
		}

		var quick []*atomic.Int64
		for range 8 {
			quick = append(quick, watchCount(ctx, t, client, func() {}))
		}
		resume := make(chan struct{})
		stuck := watchCount(ctx, t, client, func() { <-resume })
		first, leave := context.WithCancel(ctx)
		watchCount(first, t, client, func() {})
		expectAt(1, quick...)

		// One stream needs three quarters of the link.
		far.SetLink(simtest.Link{BytesPerSecond: 256 << 10})
		propose(40, 48<<10, 250*time.Millisecond)
		expectAt(41, quick...)

		// A loop that ends or hangs holds up no other, and the latter loses nothing.
		leave()
		far.SetLink(simtest.Link{})
		propose(2500, 1, time.Millisecond)
		expectAt(2541, quick...)
		close(resume)
		expectAt(2541, stuck)

		// It shares the subscription again.
		far.SetLink(simtest.Link{BytesPerSecond: 256 << 10})
		propose(40, 48<<10, 250*time.Millisecond)
		expectAt(2581, append(quick, stuck)...)
		shared := statusOf(t, own).Subscribers
		cancel()
		time.Sleep(time.Second)
		if left := statusOf(t, own).Subscribers; shared != 1 || left != 0 {
			t.Errorf("got %d subscribers, and %d after the loops, want 1 and 0", shared, left)
		}
	})
}
