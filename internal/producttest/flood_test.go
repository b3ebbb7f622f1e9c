package producttest

import (
	"context"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/internal/simtest"
)

// flood has callers propose commands of 64 KiB as fast as they can, until the end of the test.
func flood(t *testing.T, values ...*textValue) {
	ctx, cancel := context.WithCancel(context.Background())
	var callers sync.WaitGroup
	t.Cleanup(func() { cancel(); callers.Wait() })
	command := "=" + strings.Repeat("x", 64<<10)
	for i := range 48 {
		callers.Go(func() {
			for ; ctx.Err() == nil; time.Sleep(time.Millisecond) {
				_, _ = values[i%len(values)].Propose(ctx, command) // its member may be killed
			}
		})
	}
}

// The test also logs the figures of docs/performance.md.
func TestAGroupServesBesideOneThatFloodsTheLinks(t *testing.T) {
	const bytesPerSecond, commandTimeMax, failoverTimeMax = 1_000_000, time.Second / 2, time.Second
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(3)
		quiet, bulk := openSum(t, p...), openText(t, "bulk", p...)
		must(t, bulk[1].TransferLeadership(patient(t), 2))
		must(t, quiet[1].TransferLeadership(patient(t), 2)) // so both use the same connections
		system, options := w.System(), raftactor.Options{Insecure: true}
		client := closing(t)(raftactor.Connect(system, "sum", p[0].Address, options, addUp))
		add(t, client, 0)
		for _, each := range p {
			each.SetLink(simtest.Link{BytesPerSecond: bytesPerSecond})
		}
		flood(t, bulk...)
		time.Sleep(2 * time.Second)
		timeOf := func(v *sumValue) time.Duration {
			start := time.Now()
			add(t, v, 1)
			return time.Since(start)
		}
		var times []time.Duration
		for range 3 {
			for _, v := range append(quiet, client) {
				times = append(times, timeOf(v))
			}
		}
		slices.Sort(times)
		must(t, quiet[0].TransferLeadership(patient(t), 1)) // so the flood outlasts the kill
		time.Sleep(time.Second)
		p[0].Kill()
		failover, slowest := timeOf(quiet[2]), times[len(times)-1]
		t.Logf("a small command: median %v, slowest %v; no writes after a kill: %v",
			times[len(times)/2], slowest, failover)
		if slowest > commandTimeMax || failover > failoverTimeMax {
			t.Errorf("want at most %v for a command and %v for the failover", commandTimeMax,
				failoverTimeMax)
		}
	})
}

func TestAClientsStreamKeepsUpBesideOneThatFloodsItsConnection(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p, client := w.Process(), w.Process()
		quiet, bulk := openSum(t, p)[0], openText(t, "bulk", p)[0]
		options := raftactor.Options{Insecure: true}
		sums := closing(t)(raftactor.Connect(client.System, "sum", p.Address, options, addUp))
		texts, err := raftactor.Connect(client.System, "bulk", p.Address, options, appendText)
		must(t, err)
		t.Cleanup(func() { texts.Close(context.Background()) })
		watcher := followValue(t, sums)
		follow(t, texts.Watch(t.Context()), func(raftactor.Change[string, string, int]) int { return 0 })
		client.SetLink(simtest.Link{BytesPerSecond: 256 << 10})
		for range 60 {
			_, err := bulk.Propose(patient(t), "="+strings.Repeat("x", 64<<10))
			must(t, err)
		}
		for range 30 {
			add(t, quiet, 1)
		}
		expectToKeepUp(t, quiet, map[string]*follower{"Watch": watcher})
	})
}
