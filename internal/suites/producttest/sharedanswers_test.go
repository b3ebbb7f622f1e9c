package producttest

import (
	"context"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
)

func TestAnswersToAnExpiredBurstAreNotUnexpected(t *testing.T) {
	var metrics func(string) map[string]int64
	forEachEntrance(t, func(p []*simtest.Process) {
		metrics = withMetrics(t, p[1])
	}, func(t *testing.T, g *echoGroup, at int) {
		for k, m := range g.machines {
			if k != at {
				close(m.gate)
			}
		}
		client := g.members[at].Client()
		for range 20 { // the client measures its results
			_, err := client.Propose(patient(t), []byte("first"))
			must(t, err)
		}
		must(t, client.ProposeAsync(patient(t), []byte("gate"), nil))
		synctest.Wait()
		ctx, cancel := context.WithCancel(t.Context())
		var all sync.WaitGroup
		for range 8 {
			all.Add(1)
			must(t, client.ProposeAsync(ctx, []byte("slow"), func(raft.Result, error) { all.Done() }))
		}
		close(g.machines[at].gate)
		time.Sleep(100 * time.Millisecond)
		cancel()
		all.Wait()
		time.Sleep(5 * time.Second)
		dropped := metrics("raftactor.link.dropped")
		if got, exists := dropped["reason=unexpected"]; got != 0 || !exists {
			t.Errorf("got the dropped messages %v, want none", dropped)
		}
	})
}

// The session cannot keep all these results, so a repeated command may find none.
func TestAnOversizedResultOfABurstCostsNoOtherResult(t *testing.T) {
	const count = 4
	forEachEntrance(t, func(all []*simtest.Process) {
		for _, p := range all {
			p.Options.Limits.SessionBytesMax = 16 << 20
			p.Options.QueueBytesMax = 64 << 20 // a full queue would drop a result
		}
	}, func(t *testing.T, g *echoGroup, at int) {
		echoes := g.burst(t, at, strings.Fields(strings.Repeat("huge a ", count))...)
		huge := []string{"8388608", "TOO_LARGE"}[at]
		wantEchoes(t, echoes, strings.TrimSpace(strings.Repeat(huge+" a ", count)))
	})
}
