package producttest

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

// flood has callers propose large commands as fast as they can, until the end of the test.
func flood[S, R any](t *testing.T, commandBytes int, values ...*raftactor.Value[S, string, R]) {
	ctx, cancel := context.WithCancel(context.Background())
	var callers sync.WaitGroup
	t.Cleanup(func() { cancel(); callers.Wait() })
	command := "=" + strings.Repeat("x", commandBytes)
	for i := range 48 {
		callers.Go(func() {
			for ; ctx.Err() == nil; time.Sleep(time.Millisecond) {
				_, _ = values[i%len(values)].Propose(ctx, command) // its member may be killed
			}
		})
	}
}

// The test also logs the figures of bench/RESULTS.md.
func TestAGroupServesBesideOneThatFloodsTheLinks(t *testing.T) {
	sampletest.SkipIfQuick(t)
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
		flood(t, 64<<10, bulk...)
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

// Members, a client and its stream flood each link in both directions, on several connections. A
// single command needs half an election timeout there, or several.
func TestAFloodOfNarrowLinksCausesNoElectionsNextDoor(t *testing.T) {
	sampletest.SkipUnlessAll(t)
	const bytesPerSecond, commandTimeMax = 256 << 10, time.Second
	for _, commandBytes := range []int{64 << 10, 512 << 10} {
		t.Run(fmt.Sprint(commandBytes), func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				p := w.Processes(3)
				quiet, bulk := openSum(t, p...), openText(t, "bulk", p...)
				system, options := w.System(), raftactor.Options{Insecure: true}
				sums := closing(t)(raftactor.Connect(system, "sum", p[0].Address, options, addUp))
				texts, err := raftactor.Connect(system, "bulk", p[0].Address, options, appendText)
				must(t, err)
				t.Cleanup(func() { texts.Close(context.Background()) })
				follow(t, texts.Watch(t.Context()), func(textChange) int { return 0 })
				add(t, sums, 0)
				time.Sleep(10 * time.Second) // the balancer has finished
				for _, each := range p {
					each.SetLink(simtest.Link{BytesPerSecond: bytesPerSecond})
				}
				term, applied := statusOf(t, quiet[0]).Term, statusOf(t, bulk[0]).AppliedIndex
				flood(t, commandBytes, append(bulk, texts)...)
				var slowest time.Duration
				for end := time.Now().Add(30 * time.Second); time.Now().Before(end); {
					for _, v := range append(quiet, sums) {
						start := time.Now()
						add(t, v, 1)
						slowest = max(slowest, time.Since(start))
					}
				}
				elections := statusOf(t, quiet[0]).Term - term
				imported := statusOf(t, bulk[0]).AppliedIndex - applied
				t.Logf("slowest command: %v; the flood has applied %d", slowest, imported)
				if elections > 0 || slowest > commandTimeMax || imported == 0 {
					t.Errorf("got %d elections; want none, at most %v for a command, and progress",
						elections, commandTimeMax)
				}
			})
		})
	}
}

// The first flood finds fast links, so the second one begins with limits that are far too high. The
// votes of the quiet group wait behind that backlog, and their late arrival can cause one more
// election after it has drained.
func TestANeighborRecoversSoonAfterFloodedLinksBecomeNarrow(t *testing.T) {
	sampletest.SkipIfQuick(t)
	const bytesPerSecond, readTimeMax = 256 << 10, time.Second / 2
	const drainTime, electionTime = 6 * time.Second, 2 * time.Second
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(2)
		p[1].Options.Priority = raftactor.NeverLeads
		quiet, bulk := openSum(t, p...)[1], openText(t, "bulk", p...)[0]
		var callers sync.WaitGroup
		for range 100 {
			callers.Go(func() { bulk.Propose(patient(t), "="+strings.Repeat("x", 64<<10)) })
		}
		callers.Wait()
		p[1].SetLink(simtest.Link{BytesPerSecond: bytesPerSecond})
		flood(t, 64<<10, bulk)
		time.Sleep(drainTime + electionTime)
		for range 10 {
			start := time.Now()
			must(t, quiet.Read(patient(t), func(*int) {}))
			if took := time.Since(start); took > readTimeMax {
				t.Fatalf("got %v for a read, want at most %v", took, readTimeMax)
			}
			time.Sleep(time.Second)
		}
	})
}

// The pace of a writer must not waste a link, also after its route has become longer.
func TestAFloodFillsALongLink(t *testing.T) {
	sampletest.SkipUnlessAll(t)
	const bytesPerSecond, commandBytes, seconds = 1 << 20, 64 << 10, 8
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(2)
		openSum(t, p...)
		bulk := openText(t, "bulk", p...)[0]
		time.Sleep(10 * time.Second) // the balancer has finished
		p[1].SetLink(simtest.Link{BytesPerSecond: bytesPerSecond})
		flood(t, commandBytes, bulk)
		for _, delay := range []time.Duration{0, 48 * time.Millisecond, 150 * time.Millisecond} {
			p[1].SetLink(simtest.Link{BytesPerSecond: bytesPerSecond, Delay: delay})
			time.Sleep(seconds * time.Second)
			before := statusOf(t, bulk).AppliedIndex
			time.Sleep(seconds * time.Second)
			got := (statusOf(t, bulk).AppliedIndex - before) * commandBytes / seconds
			if got < bytesPerSecond*8/10 {
				t.Errorf("got %d bytes per second with a delay of %v, want 80 %% of the link", got, delay)
			}
		}
	})
}

// A retransmission holds up the bytes behind it, as a queue would. It must not slow the sender.
func TestAFloodFillsALinkThatLosesPackets(t *testing.T) {
	sampletest.SkipIfQuick(t)
	const bytesPerSecond, commandBytes, seconds = 2 << 20, 64 << 10, 4
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p := w.Processes(2)
		leader := openSink(t, "sink", p)[0]
		p[1].SetLink(simtest.Link{
			BytesPerSecond: bytesPerSecond, Delay: 40 * time.Millisecond, Loss: 0.01,
		})
		flood(t, commandBytes, leader)
		time.Sleep(2 * time.Second)
		before := statusOf(t, leader).AppliedIndex
		time.Sleep(seconds * time.Second)
		got := (statusOf(t, leader).AppliedIndex - before) * commandBytes / seconds
		if got < bytesPerSecond*8/10 {
			t.Errorf("got %d bytes per second, want 80 %% of the link", got)
		}
	})
}

type textChange = raftactor.Change[string, string, int]

func TestAClientsStreamKeepsUpBesideOneThatFloodsItsConnection(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		p, client := w.Founder(), w.Process()
		quiet, bulk := openSum(t, p)[0], openText(t, "bulk", p)[0]
		options := raftactor.Options{Insecure: true}
		sums := closing(t)(raftactor.Connect(client.System, "sum", p.Address, options, addUp))
		texts, err := raftactor.Connect(client.System, "bulk", p.Address, options, appendText)
		must(t, err)
		t.Cleanup(func() { texts.Close(context.Background()) })
		watcher := followValue(t, sums)
		follow(t, texts.Watch(t.Context()), func(textChange) int { return 0 })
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

func statusOf[S, C, R any](t *testing.T, v *raftactor.Value[S, C, R]) *raft.Status {
	t.Helper()
	status, err := v.Status(patient(t))
	must(t, err)
	return status
}
