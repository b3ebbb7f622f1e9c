package scenariotest

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"path"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/simtest"
)

const (
	// episodeCount is the number of episodes with faults in a seed.
	episodeCount = 6
	founderCount = 3
	// electionTimeout is the default, and the unit of the promised times.
	electionTimeout = simtest.ElectionTimeout
	// checksumEntries lets the members compare their results several times in each deployment.
	checksumEntries = 16
)

// A scenario is the run of one seed. The test's goroutine owns its fields, and no other goroutine
// runs between two episodes, except those of streams. Any goroutine may log and report.
type scenario struct {
	t      *testing.T
	world  *simtest.World
	seed   uint64
	random *rand.Rand

	// members are the programs with members. All has the client, too.
	members, all []*program
	client       *program
	groups       []*group
	episode      *episode
	// turn selects the first fault of the next episode.
	turn uint64
	// canary is the one program with a newer release, or nil.
	canary       *program
	releaseCount uint32
	// isCalm: the run has no faults. The other fields say what its present step allows.
	isCalm         bool
	isOverloaded   atomic.Bool
	repeatsAllowed int
	// isDeploying: as in a calm run, no absence of a member excuses a gap.
	isDeploying atomic.Bool
	feedCounts  *feedCounts

	mu       sync.Mutex
	schedule []string // guarded by mu
}

func newScenario(t *testing.T, w *simtest.World, seed uint64) *scenario {
	s := &scenario{
		t: t, world: w, seed: seed, random: rand.New(rand.NewPCG(seed, 0)), turn: seed * episodeCount,
	}
	processes := w.Processes(founderCount)
	for id := range s.random.IntN(3) { // these join
		p := w.Process()
		p.Options.ID, p.Options.Founders = uint64(founderCount+1+id), processes[0].Options.Founders
		processes = append(processes, p)
	}
	for _, p := range processes {
		s.members = append(s.members, &program{Process: p, scenario: s, id: p.Options.ID})
	}
	s.client = &program{Process: w.Process(), scenario: s}
	s.all = append(slices.Clone(s.members), s.client)
	w.Secure(append(processes, s.client.Process)...)
	s.client.Options = raftactor.Options{TLS: s.client.Options.TLS}
	for _, p := range s.members {
		p.Options.Join = s.addresses()
		p.Disk.EnableCache()
	}
	first := s.newRelease()
	for _, p := range s.all {
		p.install(first)
	}
	if seed%2 == 0 { // not drawn, so that the schedule of a seed stays
		s.members[seed/2%3].Options.Priority = 1
		s.members[(seed/2+1)%3].Options.Priority = raftactor.NeverLeads
	}
	for _, name := range []string{"ann", "bob", "eve"}[:2+s.random.IntN(2)] {
		s.groups = append(s.groups, &group{name: name, isImported: name == "bob" && seed%4 >= 2})
	}
	return s
}

func (s *scenario) addresses() string {
	var all []string
	for _, p := range s.members {
		all = append(all, p.Address)
	}
	return strings.Join(all, ",")
}

// run founds the groups, and plays episodes. Each begins with healthy groups.
func (s *scenario) run(episodes ...func()) {
	s.episode = newEpisode(s)
	defer s.finish()
	s.logf("%d programs with members at %s, and %d groups", len(s.members), s.addresses(),
		len(s.groups))
	s.repair()
	s.proposeFirstCommand(s.groups[0])
	s.checkRecovery()
	for _, play := range episodes {
		s.episode = newEpisode(s)
		play()
	}
}

// playFaults is an episode with any faults and operations.
func (s *scenario) playFaults() {
	s.play()
	s.repair()
	s.checkRecovery()
}

// play causes faults and starts operations. Mostly it lets the faults last, and checks the groups.
func (s *scenario) play() {
	e, isIdle := s.episode, s.random.IntN(4) == 0
	s.logf("a new episode; idle: %v", isIdle)
	if isIdle { // leaders pause their heartbeats
		time.Sleep(s.between(time.Second, 6*time.Second))
	} else {
		s.startWorkload()
	}
	next, stop, another := s.causeNextFault, s.causeStop, s.causeAnyFault
	steps := pick(s, [][]func(){
		{},
		{next},
		{next},
		{next},
		{next},
		{next, stop},
		{stop, next},
		{next, another},
		{next, another, another},
	})
	for range pick(s, []int{0, 1, 1, 2, 3}) {
		steps = append(steps, s.startOperation)
	}
	if s.random.IntN(2) == 0 { // otherwise the operations follow the faults
		s.random.Shuffle(len(steps), func(i, k int) { steps[i], steps[k] = steps[k], steps[i] })
	}
	for _, step := range steps {
		time.Sleep(s.between(100*time.Microsecond, time.Second))
		if !isIdle {
			s.startPipelines()
		}
		step()
	}
	if s.random.IntN(5) == 0 {
		time.Sleep(s.between(time.Millisecond, 3*time.Second))
		return
	}
	if !e.isOrdinary() {
		time.Sleep(reportTime)
		return
	}
	e.lastChange = time.Now()
	inParallel(s.groups, s.checkLiveness)
	time.Sleep(reportTime - time.Since(e.lastChange))
	s.checkTruth()
}

// finish ends the programs, and checks the histories. It also runs after a failure.
func (s *scenario) finish() {
	s.endFaults()
	s.episode.end()
	inParallel(s.all, (*program).stop)
	for _, g := range s.groups {
		s.checkHistory(g)
	}
	if s.t.Failed() || *onlySeed != 0 {
		s.t.Logf("repeat: go test ./internal/suites/scenariotest -run %s -seed %d -count 10\n%s",
			path.Dir(s.t.Name()), s.seed, strings.Join(s.schedule, "\n"))
	}
}

// logf adds a line to the schedule, until the test has failed.
func (s *scenario) logf(format string, args ...any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if !s.t.Failed() {
		at := time.Now().UTC().Format("15:04:05.000")
		s.schedule = append(s.schedule, at+" "+fmt.Sprintf(format, args...))
	}
}

// report records a broken promise.
func (s *scenario) report(format string, args ...any) {
	if !s.t.Failed() { // otherwise it may be a consequence
		s.logf(format, args...)
		s.t.Errorf(format, args...)
	}
}

// between returns a random time, each order of magnitude equally often.
func (s *scenario) between(least, most time.Duration) time.Duration {
	factor := math.Pow(float64(most)/float64(least), s.random.Float64())
	return time.Duration(float64(least) * factor)
}

func pick[T any](s *scenario, from []T) T { return from[s.random.IntN(len(from))] }

func inParallel[T any](all []T, f func(T)) {
	var calls sync.WaitGroup
	for _, one := range all {
		calls.Go(func() { f(one) })
	}
	calls.Wait()
}

// await calls check until that returns nil, or with the last error when the time is up.
func await(limit time.Duration, check func(context.Context) error) error {
	ctx, cancel := context.WithTimeout(context.Background(), limit)
	defer cancel()
	var failure error
	for pause := time.Millisecond; ctx.Err() == nil; pause = min(2*pause, electionTimeout/2) {
		err := check(ctx)
		if err == nil {
			return nil
		}
		if failure == nil || ctx.Err() == nil {
			failure = err
		}
		sleep(ctx, pause)
	}
	return failure
}

func sleep(ctx context.Context, d time.Duration) {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
}
