package producttest

import (
	"context"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"example.com/raftactor/internal/harness/simtest"
)

// gatherWriteTime is that of all disks in these tests.
const gatherWriteTime = time.Millisecond

// latencies are the times of commands. They are safe for concurrent use.
type latencies struct {
	mu  sync.Mutex
	all []time.Duration
}

func (l *latencies) propose(t *testing.T, leader *sumValue) {
	start := time.Now()
	if _, err := leader.Propose(context.Background(), 1); err != nil {
		t.Error(err)
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.all = append(l.all, time.Since(start))
}

func (l *latencies) expect(t *testing.T, percent int, limit time.Duration) {
	t.Helper()
	got := slices.Sorted(slices.Values(l.all))[(len(l.all)-1)*percent/100]
	if t.Logf("p%d of %d commands: %v", percent, len(l.all), got); got > limit {
		t.Errorf("got a p%d of %v, want at most %v", percent, got, limit)
	}
}

func openAtDistance(t *testing.T, w *simtest.World, roundTrip time.Duration) *sumValue {
	p := w.Processes(3)
	leader := openSum(t, p...)[0]
	p[0].SetLink(simtest.Link{Delay: roundTrip / 2})
	for _, each := range p {
		each.Disk.SetSyncTime(gatherWriteTime)
	}
	return leader
}

// awaitResults has callers propose one command after the other, with a random pause before each.
func awaitResults(
	t *testing.T, leader *sumValue, callers int, pauseMax time.Duration, each func(caller int) int,
) *latencies {
	var l latencies
	var all sync.WaitGroup
	for caller := range callers {
		all.Go(func() {
			random := rand.New(rand.NewPCG(1, uint64(caller)))
			for range each(caller) {
				time.Sleep(time.Duration(random.Int64N(int64(pauseMax))))
				l.propose(t, leader)
			}
		})
	}
	all.Wait()
	return &l
}

// Without gathering, a command also waits for most of the write of another crowd.
func TestCallersThatAwaitTheirResultsShareAWrite(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		const roundTrip, pauseMax = 200 * time.Microsecond, 100 * time.Microsecond
		leader := openAtDistance(t, w, roundTrip)
		l := awaitResults(t, leader, 32, pauseMax, func(int) int { return 100 })
		l.expect(t, 50, roundTrip+gatherWriteTime*3/2)
	})
}

// A simulated disk needs several times as long for the writes in which a store prepares its files.
func TestCallersDoNotWaitLongForOthersThatHaveLeft(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		leader := openAtDistance(t, w, 0)
		l := awaitResults(t, leader, 32, 100*time.Microsecond, func(k int) int { return 40 + 3*k })
		l.expect(t, 100, 9*gatherWriteTime)
	})
}
