package scenariotest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
)

// burstLength is the number of commands that a burst has in flight.
const burstLength = 32

// deploy is an episode in which programs get another release, under load. A canary stays until the
// next deployment, so the faults in between meet two releases.
func (s *scenario) deploy() {
	s.isDeploying.Store(true)
	defer s.isDeploying.Store(false)
	s.startWorkload()
	s.burst()
	choices := []func(){s.startCanary, s.startCanary, s.rollOut, s.restartAll}
	if s.canary != nil {
		choices = []func(){s.rollBack, s.rollBack, s.rollOut, s.restartAll}
	}
	pick(s, choices)()
	s.burst()
	s.episode.end()
	s.checkRecovery()
}

// endCanary is a deployment that leaves all programs with the same release.
func (s *scenario) endCanary() {
	if s.canary != nil {
		s.deploy()
	}
}

// warnsOnlyOfCanary reports whether a ready replica has no problem but those of two releases.
func (s *scenario) warnsOnlyOfCanary(r *replica) bool {
	isOther := func(p *raft.Problem) bool {
		return p.Kind != raft.Problem_DIVERGED && p.Kind != raft.Problem_UPGRADING
	}
	return s.canary != nil && r.isReady() && !slices.ContainsFunc(r.status().GetProblems(), isOther)
}

func (s *scenario) startCanary() {
	s.canary = pick(s, s.members)
	s.logf("deployment: a canary")
	s.replace(s.canary, s.newRelease())
	if s.random.IntN(2) == 0 {
		ctx, cancel := context.WithTimeout(context.Background(), answerTime)
		defer cancel()
		err := s.client.replicaOf(s.groups[0]).TransferLeadership(ctx, s.canary.id)
		s.logf("  it is to lead %v: %v", s.groups[0], err)
	}
}

func (s *scenario) rollBack() {
	s.logf("deployment: a rollback")
	s.replace(s.canary, s.client.release)
	s.canary = nil
}

func (s *scenario) rollOut() {
	s.logf("deployment: one program after the other")
	next := s.nextRelease()
	for step, k := range s.random.Perm(len(s.members)) {
		s.replace(s.members[k], next)
		if step == 1 {
			s.burst()
		}
	}
	s.finishDeployment(next)
}

// restartAll leaves no member with the old program's state, so only the replay decides.
func (s *scenario) restartAll() {
	next := s.nextRelease()
	s.logf("deployment: all programs restart with %v", next)
	if s.random.IntN(2) == 0 {
		s.cutAllPower()
	}
	for _, p := range s.members {
		s.takeDown(p)
		p.Heal()
		p.Disk.Heal()
		p.install(next)
	}
	inParallel(s.members, func(p *program) { p.start(s.groups) })
	s.awaitReady()
	s.finishDeployment(next)
}

// nextRelease returns the canary's release, or a new one.
func (s *scenario) nextRelease() *release {
	if s.canary != nil {
		return s.canary.release
	}
	return s.newRelease()
}

// finishDeployment upgrades the client last, as the manual advises.
func (s *scenario) finishDeployment(next *release) {
	s.replace(s.client, next)
	s.canary = nil
	for _, g := range s.groups {
		s.useNewField(g)
	}
}

// replace restarts a program with a release, and waits as an orchestrator does.
func (s *scenario) replace(p *program, next *release) {
	s.startPipelines()
	s.takeDown(p)
	time.Sleep(s.between(time.Millisecond, time.Second))
	s.logf("  %v starts with %v", p, next)
	p.install(next)
	p.start(s.groups)
	s.awaitReady()
}

func (s *scenario) awaitReady() {
	s.require(func(context.Context) error {
		for _, g := range s.groups {
			for _, p := range s.all {
				r := p.replicaOf(g)
				if r == nil {
					return fmt.Errorf("liveness: %v does not open %v in a deployment", p, g)
				}
				if !r.isReady() {
					return fmt.Errorf("liveness: %v is not ready: %w", r, r.health())
				}
			}
		}
		return nil
	})
	s.onAllReady()
}

// burst has one sender submit many commands with texts in their results or errors, after a short
// result has let it expect small ones. No member may fail because of them.
func (s *scenario) burst() {
	r := pick(s, s.all).replicaOf(s.groups[0])
	s.logf("  a burst of %v", r)
	s.require(func(ctx context.Context) error { return r.propose(ctx, 0) })
	ctx, cancel := context.WithTimeout(context.Background(), recoveryTime)
	defer cancel()
	var calls sync.WaitGroup
	for k := range burstLength {
		calls.Go(func() {
			err := r.proposeWithText(ctx, k%4 == 0)
			// The retry of a command has no known outcome if its session was evicted meanwhile.
			if err != nil && !errors.Is(err, raft.ErrSessionExpired) {
				s.report("liveness: a command in a burst of %v fails: %v", r, err)
			}
		})
	}
	calls.Wait()
	s.awaitReady()
}

func (r *replica) proposeWithText(ctx context.Context, isRefused bool) error {
	if isRefused {
		_, err := r.Submit(ctx, command{IsRefused: true}).Result()
		if _, ok := errors.AsType[*raftactor.CommandError](err); !ok {
			return fmt.Errorf("got %w, want a refusal", err)
		}
		return nil
	}
	c := command{Value: int(r.group.clock.Add(1)), WantsText: true}
	return r.record(ctx, "Submit", c.Value, func() (digest, error) {
		return digestOf(r.Submit(ctx, c).Result())
	})
}

// plantNondeterminism has one member compute other states and results than the members with the
// same release. That member must leave service, and no other.
func (s *scenario) plantNondeterminism() {
	g, victim := s.groups[0], pick(s, s.members)
	s.logf("the apply function of %v is not deterministic", victim)
	victim.isFlawed.Store(true)
	s.acknowledge(3 * checksumEntries)
	time.Sleep(recoveryTime)
	for _, r := range replicasOf(g, s.members) {
		ctx, cancel := context.WithTimeout(context.Background(), servingTime)
		if err := r.read(ctx); (err != nil) != (r.program == victim) {
			s.report("truth: %v has a wrong state, and Read of %v returns %v", victim, r, err)
		}
		cancel()
	}
}
