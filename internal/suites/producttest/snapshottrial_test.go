package producttest

import (
	"context"
	"encoding/json"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/simtest"
)

// A ranking can have no snapshot while Best points to one of its scores.
type ranking struct {
	Scores [2]int
	Best   *int
}

type rankingValue = raftactor.Value[ranking, bool, int]

func rank(r *ranking, pointsInside bool) (int, error) {
	if r.Best = new(r.Scores[0]); pointsInside {
		r.Best = &r.Scores[0]
	}
	return 0, nil
}

// A costlyCodec takes as long for a ranking as for a large state, and counts its encodings.
type costlyCodec struct {
	cost, decodingCost time.Duration
	calls              atomic.Int64
}

func (c *costlyCodec) Marshal(v any) ([]byte, error) {
	if _, isState := v.(*ranking); isState {
		c.calls.Add(1)
		time.Sleep(c.cost)
	}
	return json.Marshal(v)
}

func (c *costlyCodec) Unmarshal(data []byte, v any) error {
	if _, isState := v.(*ranking); isState {
		time.Sleep(c.decodingCost)
	}
	return json.Unmarshal(data, v)
}

func openRankings(t *testing.T, w *simtest.World, count int, c raftactor.Codec) []*rankingValue {
	var all []*rankingValue
	for _, p := range w.Processes(count) {
		p.Options.Codec = c
		v, err := raftactor.Open(p.System, "ranking", p.Options, rank)
		must(t, err)
		t.Cleanup(func() { v.Close(context.Background()) })
		all = append(all, v)
	}
	return all
}

// keepRanking proposes a command, and repeats it after each pause until a duration has passed.
func keepRanking(t *testing.T, v *rankingValue, pointsInside bool, pause, duration time.Duration) {
	for end := time.Now().Add(duration); time.Now().Before(end); {
		propose(t, v, pointsInside)
		time.Sleep(min(pause, time.Until(end)))
	}
}

func expectSnapshotProblem[S, C, R any](t *testing.T, want bool, all ...*raftactor.Value[S, C, R]) {
	t.Helper()
	for _, v := range all {
		s := statusOf(t, v)
		if reports(raft.Problem_SNAPSHOT_FAILED)(s) != want {
			t.Errorf("member %d: got %v, want SNAPSHOT_FAILED: %t", s.Id, s.Problems, want)
		}
	}
}

func TestAStateWithoutASnapshotIsReportedWithinAMinute(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, c := range map[string]struct {
		members int
		codec   raftactor.Codec
		pause   time.Duration
	}{
		"one idle member":    {1, nil, time.Minute},
		"three idle members": {3, nil, time.Minute},
		"never idle":         {3, nil, 150 * time.Millisecond},
		"a trial of 99 ms":   {3, &costlyCodec{cost: 99 * time.Millisecond}, time.Minute},
	} {
		t.Run(name, func(t *testing.T) {
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				all := openRankings(t, w, c.members, c.codec)
				keepRanking(t, all[0], false, c.pause, 12*time.Second) // until just after a trial
				expectSnapshotProblem(t, false, all...)
				for _, pointsInside := range []bool{true, false} {
					keepRanking(t, all[0], pointsInside, c.pause, time.Minute)
					expectSnapshotProblem(t, pointsInside, all...)
				}
				if got := statusOf(t, all[0]).SnapshotIndex; got != 0 {
					t.Errorf("got a snapshot at %d, want none", got)
				}
			})
		})
	}
}

func TestTheProblemOfATrialHasTheRemedyAndEndsWithASnapshot(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		v := openRankings(t, w, 1, nil)[0]
		keepRanking(t, v, true, time.Minute, time.Minute)
		expectText(t, v.Health(patient(t)), "Best points to")
		propose(t, v, false)
		must(t, v.Snapshot(patient(t)))
		must(t, v.Health(patient(t)))
	})
}

func TestTrialsAndHashesShareOneBudget(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		const members, duration = 2, 20 * time.Minute
		codec := &costlyCodec{cost: 120 * time.Millisecond}
		v := openRankings(t, w, members, codec)[0]
		keepRanking(t, v, false, time.Minute, time.Minute) // the first hash and trial are free
		codec.calls.Store(0)
		keepRanking(t, v, false, 5*time.Second, duration)
		got := time.Duration(codec.calls.Load()) * codec.cost / members
		if budget := duration / 500; got > budget+codec.cost || got < budget/2 {
			t.Errorf("a member has encoded its state for %v, want nearly %v", got, budget)
		}
	})
}

func TestOnlyAStateThatHasChangedSinceItsSnapshotGetsATrial(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		codec := &costlyCodec{}
		v := openRankings(t, w, 1, codec)[0]
		var got []int64
		count := func() {
			codec.calls.Store(0)
			time.Sleep(2 * time.Minute)
			got = append(got, codec.calls.Load())
		}
		count()
		propose(t, v, false)
		must(t, v.Snapshot(patient(t)))
		count()
		propose(t, v, false)
		count()
		if want := []int64{0, 0, 1}; !slices.Equal(got, want) {
			t.Errorf("got %v trials without a command, after a snapshot, and after a command, "+
				"want %v", got, want)
		}
	})
}

// A scan for shared pointers visits only the entries that were touched since the last one.
func TestATrialHidesNothingFromTheNextSnapshot(t *testing.T) {
	type rankings = raftactor.Map[int, *ranking]
	simulate(t, func(t *testing.T) {
		v := openValue(t, raftactor.Options{}, func(all *rankings, key int) (int, error) {
			r := new(ranking)
			all.Set(key, r)
			return rank(r, key < 0)
		})
		for key := range 20 {
			propose(t, v, key)
		}
		time.Sleep(time.Minute)
		propose(t, v, -1)
		time.Sleep(time.Minute)
		expectSnapshotProblem(t, true, v)
		expectText(t, v.Snapshot(patient(t)), "Best points to")
	})
}

func TestAStopEndsATrial(t *testing.T) {
	type items = raftactor.Map[int, slowItem]
	simulate(t, func(t *testing.T) {
		v := openValue(t, raftactor.Options{}, func(s *items, _ int) (int, error) {
			for key := range 100 {
				s.Set(key, slowItem(time.Second))
			}
			return 0, nil
		})
		propose(t, v, 0)
		time.Sleep(20 * time.Second)
		start := time.Now()
		must(t, v.Close(patient(t)))
		if took := time.Since(start); took > 5*time.Second {
			t.Errorf("the stop took %v, want at most 5 s", took)
		}
	})
}

// The snapshots follow each other too closely for a complete trial.
func TestAnAbandonedTrialCountsAgainstTheBudget(t *testing.T) {
	simtest.Run(t, func(t *testing.T, w *simtest.World) {
		const snapshots = 5
		codec := &costlyCodec{decodingCost: 3 * time.Second}
		v := openRankings(t, w, 1, codec)[0]
		for range snapshots {
			propose(t, v, false)
			time.Sleep(11 * time.Second)
			must(t, v.Snapshot(patient(t)))
		}
		if got := codec.calls.Load() - snapshots; got != 1 {
			t.Errorf("got %d trials, want 1", got)
		}
	})
}
