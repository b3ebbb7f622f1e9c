package remotetest

import (
	"flag"
	"math/rand/v2"
	"slices"
	"syscall"
	"testing"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
)

var failovers = flag.Int("failovers", 1, "number of idle and of busy failovers to measure")

// The leader's process is suspended, so its connections stay open. The test logs the time until a
// command is applied, through a client of the other members.
func TestFailoverAfterASilentLoss(t *testing.T) {
	sampletest.SkipIfQuick(t)
	t.Parallel()
	g := startGroup(t, nil)
	var idle, busy []time.Duration
	for range *failovers {
		idle = append(idle, g.failOver(func() {}))
		busy = append(busy, g.failOver(func() { g.propose() }))
	}
	median := func(name string, times []time.Duration) float64 {
		slices.Sort(times)
		middle := times[len(times)/2].Seconds()
		t.Logf("| %s | %.2f s | %.2f to %.2f s |", // a row for bench/publish
			name, middle, times[0].Seconds(), slices.Max(times).Seconds())
		return middle
	}
	t.Logf("idle/busy: %.2f", median("idle", idle)/median("busy", busy))
}

// failOver repeats work until an idle leader would pause, and then measures a failover.
func (g *group) failOver(work func()) time.Duration {
	end := time.Now().Add(1500*time.Millisecond + rand.N(200*time.Millisecond))
	leader := g.leader()
	client := raft.NewClient(g.system, slices.Delete(g.pids(), leader-1, leader)...)
	defer client.Close()
	_, err := client.Propose(patient(g.T), nil)
	check(g, err)
	for ; time.Now().Before(end); time.Sleep(5 * time.Millisecond) {
		work()
	}
	process := g.processes[leader-1]
	process.Pause()
	begin := time.Now()
	_, err = syscall.Wait4(process.PID, nil, syscall.WUNTRACED, nil)
	check(g, err)
	result, err := client.Propose(patient(g.T), nil)
	check(g, err)
	took := time.Since(begin)
	process.Resume()
	poller.Until(g, "the former leader catches up", func() bool {
		return g.status(leader).GetAppliedIndex() >= uint64(result.Index)
	})
	return took.Round(time.Millisecond)
}
