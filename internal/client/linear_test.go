package client

import (
	"fmt"
	"hash"
	"hash/fnv"
	"runtime/debug"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/contract/spawn"
	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// Each schedule has clients that propose, read and try again through any member, while messages are lost, repeated,
// overtaken and delayed, and members are cut off, stopped, broken, held, exchanged and overloaded. What the clients
// are told must be what one dictionary could have told them, every command must have been applied once at most, and
// every outcome must be true.
func TestHistoriesAreLinearizable(t *testing.T) {
	sampletest.SkipIfShort(t)
	if *actortest.SeedFlag != 0 {
		trial, failure := runTrial(t, *actortest.SeedFlag, func(t *trial) {
			t.KeepTrace = testing.Verbose()
		})
		if testing.Verbose() {
			t.Log(strings.Join(trial.Trace, "\n"))
		}
		if failure != nil {
			t.Error(failure)
		}
		return
	}
	sum, trials := counts{}, 0
	seeds := make(chan uint64)
	var mu sync.Mutex // guards sum
	var all sync.WaitGroup
	for range 2 {
		all.Go(func() {
			for seed := range seeds {
				trial, failure := runTrial(t, seed)
				if failure != nil {
					t.Error(failure)
				}
				mu.Lock()
				sum.add(trial.counts)
				mu.Unlock()
			}
		})
	}
	for n := range sampletest.Rounds(t, 150) {
		seeds <- uint64(n + 1)
		trials++
	}
	close(seeds)
	all.Wait()
	t.Logf("%d histories: %v", trials, sum)
	if trials >= 500 && !t.Failed() {
		sum.expectEverythingSeen(t)
	}
}

func TestEqualSeedsGiveEqualTrials(t *testing.T) {
	sampletest.SkipUnlessAll(t)
	for seed := uint64(1); seed <= 10; seed++ {
		var sums [2]uint64
		for k := range sums {
			trial, failure := runTrial(t, seed, func(t *trial) { t.hash = fnv.New64a() })
			if failure != nil {
				t.Fatal(failure)
			}
			sums[k] = trial.hash.Sum64()
		}
		if sums[0] != sums[1] {
			t.Errorf("seed %d: two runs have the hashes %x and %x", seed, sums[0], sums[1])
		}
	}
}

// A trial is one random run: clients, their troubles, and what they are told. It runs on one goroutine, and its seed
// decides everything in it.
type trial struct {
	*actortest.Chaos
	seed    uint64
	weather weather
	hooks   testHooks
	// now counts steps: it is the time of the history.
	now int64
	// lastEnd is when an operation has ended last, and calmUntil the tick before which no trouble begins.
	lastEnd, calmUntil int64

	ids      []node.ID
	machines map[node.ID]*dictionary // each member's newest
	clients  []client
	history  []*operation
	asked    []*asking
	letters  []letter
	// latePosts are requests that have not got to their member yet.
	latePosts   []func()
	subscribers []*subscriber
	// lure is the member that clients rather ask, or zero.
	lure node.ID
	// upset is what a member's machine does next in place of its work.
	upset map[node.ID]string
	// applied is what any machine has applied, by index, and firstApplied the step at which an operation was, by client
	// and number.
	applied      map[node.Index]string
	firstApplied map[[2]int]int64
	// record has the applied commands at the end, which are the same on all members.
	record   []deed
	findings []finding

	counts counts
	// abroad is the actor system of the Clients that live in another one than the members, or nil.
	abroad *actor.ActorSystem
	hash   hash.Hash64 // of all events, or nil
}

// testHooks are where a test may plant a mistake. The zero ones do nothing.
type testHooks struct {
	// consistency of the reads.
	consistency raftpb.Consistency
	// machine makes what a member is given in place of its dictionary.
	machine func(*dictionary) machine.Machine
	// request changes what members are asked, and reply what clients are told; nil is lost.
	request, reply func(any) any
	// config changes that of each member.
	config func(*config.Config)
	// forwardTwice: the transport between processes delivers a forwarded request as often as its envelope.
	forwardTwice bool
	// insist: clients without a session repeat proposals of unknown outcome.
	insist bool
}

// A failure is what a trial has found.
type failure struct {
	seed     uint64
	weather  weather
	findings []finding
}

// A finding is one thing that is wrong, and of what kind it is.
type finding struct{ kind, text string }

func (f *failure) Error() string {
	var b strings.Builder
	for _, found := range f.findings {
		fmt.Fprintf(&b, "%s: %s\n", found.kind, found.text)
	}
	return fmt.Sprintf("seed %d: %s%+v\nreplay with\n"+
		"\tgo test ./internal/client -run 'TestHistoriesAreLinearizable$' -v -seed %d",
		f.seed, &b, f.weather, f.seed)
}

// is reports whether there is a finding of that kind.
func (f *failure) is(kind string) bool {
	return f != nil && slices.ContainsFunc(f.findings, func(found finding) bool { return found.kind == kind })
}

// find records the first finding of each kind.
func (t *trial) find(kind, format string, args ...any) {
	if !slices.ContainsFunc(t.findings, func(found finding) bool { return found.kind == kind }) {
		t.findings = append(t.findings, finding{kind, fmt.Sprintf(format, args...)})
	}
}

// fail ends the trial. It must not be called within a turn, whose panics are the member's.
func (t *trial) fail(kind, format string, args ...any) {
	t.find(kind, format, args...)
	panic(trialOver{})
}

type trialOver struct{}

// failing is the TB of a trial's fixture, which fails the trial and not the test.
type failing struct {
	testing.TB
	trial *trial
}

func (f failing) Fatalf(format string, args ...any) { f.trial.fail("fixture", format, args...) }
func (f failing) Fatal(args ...any)                 { f.trial.fail("fixture", "%s", fmt.Sprint(args...)) }

// runTrial runs the trial of a seed, after changing it.
func runTrial(tb testing.TB, seed uint64, changes ...func(*trial)) (t *trial, found *failure) {
	t = &trial{
		seed: seed, machines: map[node.ID]*dictionary{}, upset: map[node.ID]string{},
		applied:      map[node.Index]string{},
		firstApplied: map[[2]int]int64{}, counts: counts{},
	}
	t.Chaos = actortest.NewChaos(actortest.NewFixture(failing{tb, t}, 1, 2, 3), seed)
	defer func() {
		p := recover()
		if _, over := p.(trialOver); p != nil && !over {
			panic(fmt.Sprintf("seed %d: %v\n%s", seed, p, debug.Stack()))
		}
		if len(t.findings) > 0 {
			found = &failure{seed, t.weather, t.findings}
		}
	}()
	t.weather = drawWeather(t.Rng)
	t.weather.burst = 1 + int(seed%3) // not drawn, so that the other draws of a seed stay
	for _, change := range changes {
		change(t)
	}
	bursts := &persystem.BurstProbe{From: []int{1, 2, 1, 4, 17}[seed%5]}
	persystem.EdgesOf(t.System).Bursts = bursts
	t.begin()
	for t.now < int64(t.weather.steps) && !t.idle() && len(t.findings) == 0 {
		t.act()
	}
	t.end()
	t.judge()
	t.counts["bursts formed"] += int(bursts.Formed.Load())
	t.counts["bursts dissolved"] += int(bursts.Dissolved.Load())
	t.counts["bursts partly accepted"] += int(bursts.PartlyAccepted.Load())
	return t, nil
}

func (t *trial) begin() {
	w := &t.weather
	t.Lose, t.Repeat, t.Reorder = w.lose, w.repeat, w.reorder
	t.Fixture.Configure = t.configure
	t.Scheduler.Trace = func(self *actor.PID, message any) {
		t.watchAttempts(message)
		if t.hash != nil || t.KeepTrace {
			t.note("%s: %s", self.Id, actortest.Describe(message))
		}
	}
	if w.betweenProcesses {
		t.Network.Fault = t.carry(map[*request.Forward]bool{})
		t.connectAbroad()
	}
	for id := node.ID(1); id <= node.ID(w.members); id++ {
		t.ids = append(t.ids, id)
		store := t.Store(id)
		store.Loses, store.Slow = true, w.slowDisk
		store.Wrap = func(l *node.MemoryLog) node.Log {
			return &actortest.ForgetfulLog{MemoryLog: l, InMemory: node.Index(w.inMemory)}
		}
		t.start(id)
	}
	t.addClients()
}

// note adds a line to the trace.
func (t *trial) note(format string, args ...any) {
	if t.hash != nil {
		fmt.Fprintf(t.hash, format+"\n", args...)
	}
	if t.KeepTrace {
		t.Trace = append(t.Trace, fmt.Sprintf("%d ", t.now)+fmt.Sprintf(format, args...))
	}
}

// start starts a member with an empty machine.
func (t *trial) start(id node.ID) {
	founders := t.Founders
	if id > node.ID(len(founders)) {
		t.Founders = nil
	}
	d := t.dictionary(id)
	state := machine.Machine(d)
	if t.hooks.machine != nil {
		state = t.hooks.machine(d)
	}
	pid, err := spawn.RaftActor(t.System.Root, t.Config(id),
		func() machine.Machine { return state })
	if err != nil {
		t.Fatal(err)
	}
	t.Founders, t.PIDs[id], t.machines[id] = founders, pid, d
}

// dictionary is a machine that compares what it applies with what the others have, and fails when it is to.
func (t *trial) dictionary(id node.ID) *dictionary {
	upset := func(when string) error {
		what, how, _ := strings.Cut(t.upset[id], ": ")
		if what != when {
			return nil
		}
		delete(t.upset, id)
		t.counts["machines that failed"]++
		if how == "panic" {
			panic(actortest.ErrTest)
		}
		return actortest.ErrTest
	}
	return &dictionary{
		onApply: func(c machine.Command) error {
			if err := upset("apply"); err != nil {
				return err
			}
			return t.watchApply(id, c)
		},
		onQuery: func() error { return upset("query") },
	}
}

func (t *trial) watchApply(id node.ID, c machine.Command) error {
	text := fmt.Sprintf("%d: %s", c.Term, c.Data)
	if before, ok := t.applied[c.Index]; ok && before != text {
		t.find("machines", "member %d applies %q at %d, where %q was applied", id, text, c.Index, before)
	}
	t.applied[c.Index] = text
	command, err := decodeCommand(c.Data)
	name := [2]int{command.client, command.number}
	if _, ok := t.firstApplied[name]; !ok {
		t.firstApplied[name] = t.now
	}
	return err
}
