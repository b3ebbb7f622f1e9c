package scenariotest

import (
	"context"
	"flag"
	"fmt"
	"iter"
	"math/rand/v2"
	"os"
	"os/signal"
	"slices"
	"sync"
	"testing"
	"time"

	"go.opentelemetry.io/otel"
	"go.opentelemetry.io/otel/metric/noop"

	"example.com/raftactor/internal/harness/replaytest"
	"example.com/raftactor/internal/harness/simtest"
)

var (
	seedCount = flag.Uint64("seeds", 1, "run the seeds from 1 to this one")
	onlySeed  = flag.Uint64("seed", replaytest.Seed(), "run only this seed")
	runTime   = flag.Duration("for", 0, "run random seeds for this time, in place of the fixed ones")
)

func TestMain(m *testing.M) {
	time.Local = time.FixedZone("CET", 60*60) // in UTC, no decoded time depends on the host
	// raftctl waits for signals. The first use starts goroutines, which must be in no simulation.
	_, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	stop()
	// Proto.Actor gives the global provider a callback for each actor. The default one keeps them,
	// and so all actor systems: 90 MB for each seed.
	otel.SetMeterProvider(noop.NewMeterProvider())
	os.Exit(m.Run())
}

func TestTheProductKeepsItsPromises(t *testing.T) {
	skipIfQuick(t)
	runSeeds(t, *seedCount, func(s *scenario) {
		round := []func(){s.deploy, s.playFaults, s.endCanary, s.playFaults, s.playFaults}
		s.run(append(slices.Repeat(round, episodeCount/3), s.playDamage)...)
	})
}

// A seed has only deployments, and one group.
func TestDeploymentsLoseNothing(t *testing.T) {
	runSeeds(t, *seedCount, func(s *scenario) {
		s.groups = s.groups[:1]
		s.run(s.deploy, s.deploy, s.endCanary)
	})
}

func TestANondeterminismIsFoundAfterADeployment(t *testing.T) {
	skipIfQuick(t)
	runSeeds(t, *seedCount, func(s *scenario) {
		s.groups = s.groups[:1]
		s.run(func() {
			s.rollOut()
			s.episode.end()
			s.plantNondeterminism()
		})
	})
}

// A seed has only the episode with damage, and fewer groups, so that many seeds take little time.
func TestOneDamagedDiskLosesNothing(t *testing.T) {
	skipIfQuick(t)
	runSeeds(t, max(*seedCount, 2), func(s *scenario) {
		s.groups = s.groups[:1+s.seed/2%2]
		s.run(s.playDamage)
	})
}

// skipIfQuick skips a long scenario in a run without flags. Package sampletest cannot serve here,
// because it has a flag -for of its own.
func skipIfQuick(t *testing.T) {
	t.Helper()
	isRequested := false
	flag.Visit(func(f *flag.Flag) {
		if slices.Contains([]string{"seeds", "seed", "for", "test.run"}, f.Name) {
			isRequested = true
		}
	})
	if !isRequested {
		t.Skip("runs only with -seeds, -seed, -for or -run")
	}
}

func runSeeds(t *testing.T, count uint64, run func(*scenario)) {
	var mu sync.Mutex
	var bursts simtest.BurstCounts // guarded by mu
	var feeds feedCounts
	runCount := 0
	t.Cleanup(func() {
		t.Logf("bursts in %d runs: %+v", runCount, bursts)
		isMain := t.Name() == "TestTheProductKeepsItsPromises"
		if err := bursts.Check(isMain && runCount >= 20); err != nil && runCount >= 3 {
			t.Error(err)
		}
		t.Logf("followers in %d runs: %v", runCount, &feeds)
		if err := feeds.check(); err != nil && isMain && runCount >= 3 {
			t.Error(err)
		}
	})
	for seed := range seeds(count) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			if *runTime == 0 {
				t.Parallel()
			}
			simtest.Run(t, func(t *testing.T, w *simtest.World) {
				thresholds := simtest.BurstThresholds
				probe := w.ProbeBursts(thresholds[(seed-1)%uint64(len(thresholds))])
				s := newScenario(t, w, seed)
				s.feedCounts = &feeds
				run(s)
				mu.Lock()
				defer mu.Unlock()
				bursts.Add(probe)
				runCount++
			})
		})
	}
}

func seeds(count uint64) iter.Seq[uint64] {
	return func(yield func(uint64) bool) {
		switch {
		case *onlySeed != 0:
			yield(*onlySeed)
		case *runTime > 0:
			for start := time.Now(); time.Since(start) < *runTime && yield(1+rand.Uint64N(1e9)); {
			}
		default:
			for seed := uint64(1); seed <= count && yield(seed); seed++ {
			}
		}
	}
}
