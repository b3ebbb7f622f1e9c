//go:build unix

package feedtest

import (
	"context"
	"flag"
	"fmt"
	"os"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/persist"
)

var commandsFlag = flag.Int("commands", 10_000, "the length of a history that a client catches up")

func TestAClientFollowsThroughARollingRestartAndTheKillOfAllMembers(t *testing.T) {
	sampletest.SkipIfQuick(t)
	const snapshotEntries = 200
	s := newSite(t, child{SnapshotEntries: snapshotEntries})
	var newest atomic.Int64
	ctx, cancel := context.WithCancel(t.Context())
	var load sync.WaitGroup
	defer load.Wait()
	defer cancel()
	for range 16 {
		load.Go(func() {
			for ; ctx.Err() == nil; time.Sleep(5 * time.Millisecond) {
				if result, err := s.client.Propose(ctx, strings.Repeat("x", 1024)); err == nil {
					newest.Store(int64(result))
				}
			}
		})
	}
	passSnapshots := func() {
		goal := newest.Load() + 3*snapshotEntries
		await(t, "more commands are applied", func() bool { return newest.Load() >= goal })
	}
	g := &gateway{site: s}
	g.start()
	for k := range s.members { // the gateway is down from the first stop to the third
		passSnapshots()
		if k == 0 {
			g.process.Kill()
		}
		s.members[k].Stop()
		if passSnapshots(); k == 2 {
			g.start()
		}
		s.start(k)
	}
	g.awaitResult(newest.Load())

	for _, isGatewayDown := range []bool{false, true} {
		if isGatewayDown {
			g.process.Kill()
		}
		passSnapshots()
		for _, m := range s.members {
			m.Kill()
		}
		s.start(0, 1, 2)
		if passSnapshots(); isGatewayDown {
			g.start()
		}
		g.awaitResult(newest.Load())
	}

	g.process.Kill() // a new subscriber gets everything, too
	g = &gateway{site: s}
	g.start()
	g.awaitResult(newest.Load())
	holes := 0
	for _, m := range s.members {
		m.Kill()
		for _, h := range must(persist.Inspect(m.Dir))(t).VerifyHistories() {
			holes += h.Holes
		}
	}
	if holes == 0 {
		t.Error("no member has a hole, so the test has missed the hard case")
	}
}

func TestAClientCatchesUpWhileTheMembersNeedLittleMemory(t *testing.T) {
	sampletest.SkipIfQuick(t)
	sampletest.SkipIfShort(t) // the race detector needs its own memory
	commands := *commandsFlag
	for _, bytes := range []int{16, 1024} {
		t.Run(fmt.Sprint(bytes), func(t *testing.T) {
			s := newSite(t, child{HistoryBytes: commands * 2048})
			s.fill(commands, strings.Repeat("x", bytes))
			start, last := time.Now(), 0
			for r, err := range s.client.Follow(t.Context(), "") {
				if last++; err != nil || r.Result != last {
					t.Fatalf("got the result %d and %v, want %d", r.Result, err, last)
				}
				if last == commands {
					break
				}
			}
			t.Logf("the client read %.0f commands a second",
				float64(commands)/time.Since(start).Seconds())
			if runtime.GOOS != "linux" {
				return
			}
			for k, m := range s.members {
				_, stored := historyIn(m.Dir)
				peak := peakResidentBytes(t, m.PID)
				t.Logf("member %d: history of %d MB, peak memory %d MiB", k+1, stored/1e6, peak>>20)
				if peak >= 256<<20 {
					t.Errorf("member %d: got %d MiB, want less than 256", k+1, peak>>20)
				}
			}
		})
	}
}

// fill proposes a command many times, with a bounded number in flight.
func (s *site) fill(commands int, command string) {
	var inflight []*raftactor.Proposal[int]
	for left := commands; left > 0 || len(inflight) > 0; inflight = inflight[1:] {
		for ; left > 0 && len(inflight) < 1024; left-- {
			inflight = append(inflight, s.client.Submit(s.t.Context(), command))
		}
		must(inflight[0].Result())(s.t)
	}
}

func peakResidentBytes(t *testing.T, pid int) (bytes int64) {
	status := must(os.ReadFile(fmt.Sprintf("/proc/%d/status", pid)))(t)
	_, rest, _ := strings.Cut(string(status), "VmHWM:")
	must(fmt.Sscan(rest, &bytes))(t)
	return bytes << 10
}
