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

// seedsVariable is the environment variable that overrides the seeds of Explore. It is not a flag,
// because a flag could collide with one of the user's, and "go test ./..." would fail in the
// packages that lack it.
const seedsVariable = "RAFTACTORTEST_SEEDS"

// A Scenario is a program with its workload and its check, for [Explore].
type Scenario[A any] struct {
	// Processes is the number of processes. Default 3.
	Processes int
	// Program starts each process.
	Program Program[A]
	// Upgrade, if it is set, replaces the program in one process after the other, between the
	// faults.
	Upgrade Program[A]
	// Canary has one process try Upgrade before the upgrade begins. That process takes the
	// leadership, serves for 4 s, compacts its logs, and is rolled back to Program. Canary needs at
	// least two processes.
	Canary bool
	// LateReplay finds an apply function that reads the clock. It adds the subtest "replay" after
	// the seeds, in which Work runs without faults and without Check. All processes are then down
	// for 400 days, apply their logs again, and must get the same results and states. With one
	// process, only the results are compared.
	//
	// Set it unless a fake outside the processes has a ticker, which would tick for all those days.
	LateReplay bool
	// Work makes one request, or a few. Each running process calls it in a loop on a goroutine of
	// its own, so it must be safe for concurrent use. Pass ctx on to the requests. It ends after 10
	// s, or with the process. The seed determines the random numbers.
	//
	// Requests fail under faults, so a returned error fails the test only if no call at all has
	// succeeded. For a wrong answer, call t.Error.
	Work func(ctx context.Context, app A, random *rand.Rand) error
	// Check, if it is set, runs after the faults and the work, when all processes have been ready
	// for 20 s.
	Check func(f *Fleet[A])
}

// Explore runs a scenario under random faults. It runs one subtest for each seed from 1 to seeds,
// and stops at the first that fails. It calls scenario for each seed, in fake time, so each run has
// its own variables and fakes.
//
// Use at least three seeds. A check that allows for unknown outcomes could miss a doubled or a lost
// command, so Explore tries both extremes. Nearly all requests that fail with ErrUnknown take
// effect in seed 1, nearly none in seed 2, and some in seed 3.
//
// A run fails for the same reasons as a test of [Run], and also if no call of Work succeeds. It
// then prints its schedule, the last fault, the last failed requests, and the command that repeats
// its seed.
//
// The environment variable RAFTACTORTEST_SEEDS selects one seed, as in "7", or a range, as in
// "1-1000". A seed repeats the faults and the random numbers of Work. It does not repeat the order
// of goroutines or the election timeouts, so a failure may need several attempts. The command
// raftreplay repeats a run exactly.
//
// The sooner a test fails, the closer its output is to the cause, so call t.Error in Work or in a
// fake service where you can.
//
// # Faults
//
// Each run has ten faults, one at a time and in a random order. They last for up to 6 s, and hit a
// leader at least half of the time. A run includes every fault for which it has enough processes:
//
//   - With one process: it is stopped, or killed while its disk is slow. A leader is killed just
//     before a command. A process takes a snapshot while commands go on, and is killed just after a
//     command.
//   - With two: all processes are killed. A process is partitioned, or killed while its network is
//     slow. A leader is partitioned until it is replaced.
//   - With three: one link is cut. A process loses its disk, unless its program calls raft.Spawn,
//     whose members would not rejoin by themselves.
//
// A run also provokes four things that these faults would rarely cause:
//
//   - An uneven first start. The network or disk of one founder is a few milliseconds slower until
//     all processes are ready.
//   - Snapshots in running members. Each process is partitioned until the others have compacted
//     their logs. For the first process, this takes longer than the deadline of Work.
//   - Late results. For 6 s before the ten faults, commands with the context of Work get their
//     results up to 2 s late.
//   - Failed requests. During the ten faults, the kit causes each outcome that the API allows, and
//     then fails about one request in six. The error comes at once, and looks like a timeout. The
//     kit fails only requests with a timeout of at most a minute, and none while the program
//     starts. It neither fails nor counts plain messages such as raft.Propose.
//
// # Counters
//
// With "go test -v", each run logs how often the program has encountered these events:
//
//   - not-applied: a command or a read fails with ErrNotApplied, or a call of a grain with
//     ErrNotDelivered or ErrDiscarded.
//   - unknown-applied: a request fails with ErrUnknown, and takes effect. Some take effect only
//     after the error, so that a read misses them.
//   - unknown-not-applied: a request fails with ErrUnknown, and has no effect.
//   - unknown-other: a request fails with ErrUnknown during a fault, with or without an effect.
//   - restored-snapshots: a snapshot replaces the state of a running member.
//   - compacted-streams: a subscription or a stream of commands ends with ErrCompacted.
//   - lost-leaderships: a leader steps down.
//   - repeated-alarms: the command of an alarm is proposed twice.
//   - discarded-turns: the code of a durable grain has run, and its turn fails.
//   - repeated-messages: a turn loses its effects, as in a crash. The grain starts again, and gets
//     the same call, message or reminder.
//   - moved-grains: a grain starts in a different process than before.
//
// A zero means that the test proves nothing about that event. None of these events loses an
// acknowledged command, so a correct program passes with every seed.
func Explore[A any](t *testing.T, seeds int, scenario func(t *testing.T) Scenario[A]) {
	t.Helper()
	first, last, err := chooseSeeds(seeds, os.Getenv(seedsVariable))
	if err != nil {
		t.Fatalf("raftactortest: %v", err)
	}
	refuseNesting(t)
	at := callersPlace()
	wantsReplay := false
	try := func(name string, seed uint64, run scenarioRun[A]) (hasPassed bool) {
		t.Helper()
		advice := fmt.Sprintf("seed %d has failed; to repeat it: %s=%[1]d go test -run '%[3]s' "+
			"-count 10", seed, seedsVariable, patternOf(t.Name()))
		return t.Run(name, func(t *testing.T) {
			t.Helper()
			simulate(t, at, advice, func(t *testing.T, w *simtest.World, j *journal) {
				s := scenario(t)
				wantsReplay = s.LateReplay
				run(s, placedT{t, at}, w, j, seed)
			})
		})
	}
	for seed := first; try(fmt.Sprint("seed=", seed), seed, Scenario[A].run); seed++ {
		if seed == last {
			if wantsReplay {
				try("replay", seed, Scenario[A].replayLate)
			}
			return
		}
	}
}

// A scenarioRun is the body of a subtest of Explore.
type scenarioRun[A any] func(s Scenario[A], t placedT, w *simtest.World, j *journal, seed uint64)

// chooseSeeds returns the range of seeds in text, the value of seedsVariable. If text is empty, it
// returns 1 to count.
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
	d.pause(calmMax) // let Work run against the state that the faults have left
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

// startUnevenly starts the founders, and slows one founder's network, one founder's disk, or both.
// Equally fast founders would finish the bootstrap before their programs could observe an
// intermediate step.
func (f *Fleet[A]) startUnevenly(seed uint64) {
	// Keep the delays short: they only have to change the order of events. A start takes about twenty
	// fsyncs and round trips, and a program may set a short deadline for it.
	const linkDelay, syncTime = 2 * time.Millisecond, 4 * time.Millisecond
	// Use a separate generator, so that these choices do not change the seed's faults.
	random := rand.New(rand.NewPCG(seed, math.MaxUint64))
	pick := func() *Process[A] { return f.processes[random.IntN(len(f.processes))] }
	if p := pick(); seed%3 != 0 {
		f.journal.add("start %v with a slow network", p)
		p.machine.SetLink(simtest.Link{Delay: linkDelay})
		defer p.machine.SetLink(simtest.Link{})
	}
	if p := pick(); seed%3 != 1 {
		f.journal.add("start %v with a slow disk", p)
		p.machine.Disk.SetSyncTime(syncTime)
		defer p.machine.Disk.SetSyncTime(0)
	}
	f.start()
}
