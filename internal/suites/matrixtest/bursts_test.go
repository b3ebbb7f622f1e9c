package matrixtest

import (
	"context"
	"errors"
	"math/rand/v2"
	"slices"
	"sync"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/simtest"
)

// The client of the matrix has no member, and so forms no bursts. Here the members call, too. Their
// load would distort the table, so this test checks outcomes instead of times.
func TestBurstsKeepTheirPromisesInEachFault(t *testing.T) {
	var counts simtest.BurstCounts
	runCount := 0
	for _, r := range sampledRows() {
		t.Run(r.name, func(t *testing.T) {
			for range (*runs + 3) / 4 {
				simtest.Run(t, func(t *testing.T, w *simtest.World) {
					thresholds := simtest.BurstThresholds
					probe := w.ProbeBursts(thresholds[runCount%len(thresholds)])
					r.runBursts(t, w)
					counts.Add(probe)
				})
				runCount++
			}
		})
	}
	t.Logf("%d runs: %+v", runCount, counts)
	if err := counts.Check(runCount >= 20); err != nil && runCount > 0 {
		t.Error(err)
	}
}

// A call is a command of a member, with its outcome.
type call struct {
	command
	err error
}

func (r row) runBursts(t *testing.T, w *simtest.World) {
	// The log of the leader takes about ten commands, so it often accepts only a part of a burst.
	g := startGroup(t, w, r.priorities, raft.Limits{UncommittedBytesMax: 1 << 10})
	var cause, callers sync.WaitGroup
	cause.Go(func() {
		g.sleep(sec + rand.N(commandInterval))
		r.cause(g)
	})
	calls := make([][]*call, len(g.members))
	for k, m := range g.members {
		callers.Go(func() { calls[k] = sendBursts(m.value, k+1) })
	}
	callers.Wait()
	g.endFaults()
	cause.Wait()
	g.repair(t)
	time.Sleep(5 * sec)
	must(t, g.propose(command{}))
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	var applied []int
	must(t, g.client.Read(ctx, func(s *state) { applied = slices.Clone(s.Numbers) }))
	for _, ofMember := range calls {
		checkOutcomes(t, ofMember, applied)
	}
}

// sendBursts sends a series of bursts, through Submit and Propose in turns. The numbers of Submit
// are even, and ascending.
func sendBursts(v *counter, sender int) (calls []*call) {
	const burstCount, callCount = 8, 20
	var all sync.WaitGroup
	for round := range burstCount {
		for range callCount {
			c := &call{Number: sender*1e6 + 2*len(calls) + round%2}
			calls = append(calls, c)
			timeout := []time.Duration{patience, patience, patience, sec, 20 * ms}[rand.N(5)]
			ctx, cancel := context.WithTimeout(context.Background(), timeout)
			var submitted *raftactor.Proposal[int]
			if c.Number%2 == 0 {
				submitted = v.Submit(ctx, c.command)
			}
			all.Go(func() {
				defer cancel()
				if submitted != nil {
					_, c.err = submitted.Result()
				} else {
					_, c.err = v.Propose(ctx, c.command)
				}
			})
		}
		time.Sleep(vary(400*ms, 50))
	}
	all.Wait()
	return calls
}

// checkOutcomes compares the outcomes of one member's calls with the numbers that were applied.
func checkOutcomes(t *testing.T, calls []*call, applied []int) {
	lastOrdered := -1
	for _, c := range calls {
		at := slices.Index(applied, c.Number)
		switch {
		case at < 0 && c.err == nil, at >= 0 && errors.Is(c.err, raft.ErrNotApplied):
			t.Errorf("command %d is at position %d, and its outcome is %v", c.Number, at, c.err)
		case at < 0:
		case slices.Contains(applied[at+1:], c.Number):
			t.Errorf("command %d was applied twice", c.Number)
		case c.Number%2 == 0 && at < lastOrdered:
			t.Errorf("command %d was applied before an earlier one of Submit", c.Number)
		case c.Number%2 == 0:
			lastOrdered = at
		}
	}
}
