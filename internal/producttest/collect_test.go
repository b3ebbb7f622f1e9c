package producttest

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.com/raftactor/internal/simtest"
)

// A leader collects commands for its next batch only while they would have to wait anyway. A
// command waits for a round trip and its own write, and for at most two earlier ones.
func TestCollectingCommandsAddsNoLatency(t *testing.T) {
	const ms, writeTime = time.Millisecond, time.Millisecond
	for name, c := range map[string]struct {
		groups                     int
		roundTrip, leaderWriteTime time.Duration
	}{
		"nearby":                     {1, 0, writeTime},
		"distant":                    {1, 30 * ms, writeTime},
		"distant, many groups":       {10, 30 * ms, writeTime},
		"distant, slow leader":       {1, 30 * ms, 20 * ms},
		"many groups, slower leader": {10, 30 * ms, 200 * ms},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				p := w.Processes(3)
				var leaders []*sumValue
				for group := range c.groups {
					leader := openSumsAt(t, fmt.Sprint("sum-", group), p...)[0]
					add(t, leader, 0)
					must(t, leader.TransferLeadership(patient(t), 1))
					leaders = append(leaders, leader)
				}
				p[0].SetLink(simtest.Link{Delay: c.roundTrip / 2})
				p[0].Disk.SetSyncTime(c.leaderWriteTime)
				p[1].Disk.SetSyncTime(writeTime)
				p[2].Disk.SetSyncTime(writeTime)
				time.Sleep(time.Minute)         // until the leaders forget that they were near
				meanLatency(t, leaders, 300*ms) // and until they know their disks
				got, want := meanLatency(t, leaders, 300*ms), c.roundTrip+3*writeTime
				if t.Logf("mean latency: %v", got); got > want {
					t.Errorf("got a mean latency of %v, want at most %v", got, want)
				}
			})
		})
	}
}

// meanLatency proposes about 5,000 commands a second to random groups.
func meanLatency(t *testing.T, leaders []*sumValue, duration time.Duration) time.Duration {
	var total, count atomic.Int64
	var callers sync.WaitGroup
	random := rand.New(rand.NewPCG(1, 2))
	for end := time.Now().Add(duration); time.Now().Before(end); count.Add(1) {
		leader := leaders[random.IntN(len(leaders))]
		callers.Go(func() {
			start := time.Now()
			if _, err := leader.Propose(context.Background(), 1); err != nil {
				t.Error(err)
			}
			total.Add(int64(time.Since(start)))
		})
		time.Sleep(time.Duration(random.IntN(400)) * time.Microsecond)
	}
	callers.Wait()
	return time.Duration(total.Load() / count.Load())
}
