package raftactortest

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"os"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"example.com/raftactor/internal/harness/simtest"
)

// seedsVariable replaces the seeds of Explore. A flag could collide with one of the user's, and
// "go test ./..." would fail in the packages that lack it.
const seedsVariable = "RAFTACTORTEST_SEEDS"

// A Scenario is a program with its workload and its check, for [Explore].
type Scenario[A any] struct {
	// Processes is their number. Default 3.
	Processes int
	Program   Program[A]
	// Upgrade, unless it is nil, replaces the program in one process after the other, between the
	// faults.
	Upgrade Program[A]
	// Canary has one process try Upgrade before the upgrade begins. That process takes the
	// leadership, serves for a while, saves snapshots, and is rolled back to Program. It needs at
	// least two processes.
	Canary bool
	// Work makes one request, or a few. Each process that runs has a goroutine that calls it again
	// and again, so it must be safe for concurrent use. ctx ends after 10 s, or with the process.
	// The seed determines the random numbers.
	//
	// Requests fail under faults, so an error fails the test only if no call at all has succeeded.
	// For a wrong answer, Work calls t.Error.
	Work func(ctx context.Context, app A, random *rand.Rand) error
	// Check, unless it is nil, runs when the faults and the work have ended, and all processes have
	// been ready for 20 s.
	Check func(f *Fleet[A])
}

// Explore runs a scenario under random faults, in a subtest for each seed from 1 to seeds, until
// one fails. At the first start, one founder's network or disk is slow. Then processes are killed,
// stopped, cut off and wiped, their disks and links become slow, and they fall so far behind that
// they get snapshots. Requests with a timeout of up to a minute fail with each outcome that the API
// allows, and turns of durable grains are discarded and repeated. Try at least three seeds, because
// each of three in a row has another emphasis.
//
// Explore calls scenario for each seed, in fake time, so that each run has its own variables and
// fakes. A run logs what the program has met. It fails as one of [Run] does, and then prints its
// schedule, the fault and the requests before the failure, and the command that repeats its seed.
//
// The environment variable RAFTACTORTEST_SEEDS replaces the seeds by one, as in "7", or by a range,
// as in "1-1000". A seed repeats the faults and the random numbers of the work. It repeats neither
// the order of goroutines nor the timeouts of elections, so a failure may need several attempts.
func Explore[A any](t *testing.T, seeds int, scenario func(t *testing.T) Scenario[A]) {
	t.Helper()
	first, last, err := chooseSeeds(seeds, os.Getenv(seedsVariable))
	if err != nil {
		t.Fatalf("raftactortest: %v", err)
	}
	refuseNesting(t)
	at := callersPlace()
	for seed := first; ; seed++ {
		advice := fmt.Sprintf("seed %d has failed; to repeat it: %s=%[1]d go test -run '%[3]s' "+
			"-count 10", seed, seedsVariable, patternOf(t.Name()))
		hasPassed := t.Run(fmt.Sprint("seed=", seed), func(t *testing.T) {
			t.Helper()
			simulate(t, at, advice, func(t *testing.T, w *simtest.World, j *journal) {
				scenario(t).run(placedT{t, at}, w, j, seed)
			})
		})
		if !hasPassed || seed == last {
			return
		}
	}
}

// chooseSeeds returns the range in the variable's text, and otherwise that of the test.
func chooseSeeds(count int, text string) (first, last uint64, err error) {
	if count < 1 {
		return 0, 0, fmt.Errorf("the number of seeds is %d, want at least 1", count)
	}
	if text == "" {
		return 1, uint64(count), nil
	}
	from, to, isRange := strings.Cut(text, "-")
	if !isRange {
		to = from
	}
	first, errFirst := strconv.ParseUint(from, 10, 64)
	last, errLast := strconv.ParseUint(to, 10, 64)
	if errFirst != nil || errLast != nil || first > last {
		return 0, 0, fmt.Errorf(`%s is %q, want a seed or a range, such as "7" or "1-1000"`,
			seedsVariable, text)
	}
	return first, last, nil
}

// patternOf returns the argument of -run for a test, for use within single quotes of a shell.
func patternOf(name string) string {
	pattern := "^" + strings.ReplaceAll(regexp.QuoteMeta(name), "/", "$/^") + "$"
	return strings.ReplaceAll(pattern, "'", ".")
}

func (s Scenario[A]) run(t placedT, w *simtest.World, j *journal, seed uint64) {
	if s.Work == nil {
		t.Fatal("raftactortest: Scenario.Work is required")
	}
	if s.Canary && (s.Upgrade == nil || s.Processes == 1) {
		t.Fatal("raftactortest: Scenario.Canary needs Upgrade, and at least two processes")
	}
	f := newFleet(t, w, j, cmp.Or(s.Processes, 3), s.Program)
	f.startUnevenly(seed)
	load := newWorkload(t, f, s.Work, seed)
	defer load.finish()
	d := &disturber[A]{
		Fleet: f, scenario: s, load: load, seed: seed, random: rand.New(rand.NewPCG(seed, 0)),
	}
	d.run()
	f.AwaitReady()
	d.pause(calmMax) // the work also meets the processes as the faults have left them
	load.finish()
	if err := load.failure(); err != nil {
		t.Fatalf("raftactortest: %v", err)
	}
	j.add("end the work")
	f.witness.takeNews()
	time.Sleep(comparisonTime)
	f.AwaitReady()
	if s.Check != nil && !t.Failed() {
		f.call(t.TB, func() { s.Check(f) })
		j.noticeFailure("in Check, so any earlier fault or request may be the cause")
	}
}

// startUnevenly starts the founders with one slow network, one slow disk, or both. Equal
// founders would pass through all steps of the founding before their programs could notice one.
func (f *Fleet[A]) startUnevenly(seed uint64) {
	random := rand.New(rand.NewPCG(seed, math.MaxUint64)) // the faults of a seed stay the same
	pick := func() *Process[A] { return f.processes[random.IntN(len(f.processes))] }
	if p := pick(); seed%3 != 0 {
		f.journal.add("start %v with a slow network", p)
		p.machine.SetLink(simtest.Link{Delay: slowLinkDelay})
		defer p.machine.SetLink(simtest.Link{})
	}
	if p := pick(); seed%3 != 1 {
		f.journal.add("start %v with a slow disk", p)
		p.machine.Disk.SetSyncTime(slowSyncTime)
		defer p.machine.Disk.SetSyncTime(0)
	}
	f.start()
}
