package scenariotest

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"example.com/raftactor"
)

// repairTime is the time for each step of a repair. A member looks for a tombstone every 16 s.
const repairTime = time.Minute

// repair ends the faults, and does what the manual tells an operator: start the programs that are
// down or have a failed member, finish deletions, and let removed members join again. Now
// and then, it restarts all programs.
func (s *scenario) repair() {
	s.logf("repair")
	s.endFaults()
	s.episode.end()
	if s.t.Failed() {
		s.t.FailNow()
	}
	for _, p := range s.all {
		if slices.ContainsFunc(s.groups, p.hasFailed) {
			s.logf("  %v has a failed member", p)
			p.stop()
		}
	}
	if s.random.IntN(4) == 0 {
		s.logf("  all programs stop")
		inParallel(s.groups, func(g *group) { // the next leader inherits an alarm
			ctx, cancel := context.WithTimeout(context.Background(), timerAfter/2)
			defer cancel()
			if r := s.client.replicaOf(g); r != nil {
				_ = r.setTimer(ctx)
			}
		})
		inParallel(s.members, (*program).stop)
	}
	delays := map[*program]time.Duration{}
	for _, p := range s.all {
		delays[p] = s.between(time.Millisecond, 3*time.Second)
	}
	inParallel(s.all, func(p *program) {
		if r := p.running(); r != nil {
			raftactor.Resume(r.system)
			return
		}
		time.Sleep(delays[p])
		s.logf("  %v starts", p)
		p.start(s.groups)
	})
	for k, g := range s.groups {
		if g.isDeleted.Load() && !g.isDoomed.Load() {
			s.report("truth: a call has found %v deleted, and Delete has had no effect", g)
		}
		if shrink := s.episode.shrinks[g]; g.isDoomed.Load() {
			s.finishDeletion(g)
			s.checkHistory(g)
			mayImport := s.canary != s.members[0] // a canary's import waits for the deployment
			s.groups[k] = &group{name: g.name, isImported: g.isImported && mayImport}
		} else if shrink != nil && shrink.target != nil && !shrink.isUndone.Load() {
			s.finishRemoval(shrink.target.replicaOf(g))
		}
	}
	inParallel(s.all, func(p *program) { inParallel(s.groups, p.open) })
}

func (p *program) hasFailed(g *group) bool {
	r := p.replicaOf(g)
	return r != nil && r.Err() != nil && !r.isDeleted()
}

func (r *replica) isDeleted() bool { return errors.Is(r.Err(), raftactor.ErrDeleted) }

// seemsDeleted reports whether a caller or a member has learned of the group's deletion.
func (s *scenario) seemsDeleted(g *group) bool {
	return g.isDeleted.Load() || slices.ContainsFunc(replicasOf(g, s.all), (*replica).isDeleted)
}

// finishDeletion repeats a deletion until it has succeeded. Then all members must end.
func (s *scenario) finishDeletion(g *group) {
	s.logf("  finishing the deletion of %v", g)
	s.require(func(ctx context.Context) error {
		open := replicasOf(g, s.members)
		if !s.seemsDeleted(g) && len(open) > 0 {
			ctx, cancel := context.WithTimeout(ctx, recoveryTime)
			defer cancel()
			if err := s.client.replicaOf(g).Delete(ctx); err != nil {
				return fmt.Errorf("liveness: deleting %v again: %w", g, err)
			}
			g.isDeleted.Store(true)
		}
		for _, r := range open {
			if !r.isDeleted() {
				return fmt.Errorf("truth: %v is deleted, and has the error %v", r, r.Err())
			}
		}
		return nil
	})
	inParallel(replicasOf(g, s.all), (*replica).close)
}

// finishRemoval has a member leave that may have been removed, or that has begun to leave.
func (s *scenario) finishRemoval(r *replica) {
	if r == nil {
		return
	}
	s.logf("  %v leaves", r)
	s.require(func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, recoveryTime)
		defer cancel()
		if err := r.Leave(ctx); err != nil {
			return fmt.Errorf("liveness: %v cannot leave: %w", r, err)
		}
		return nil
	})
	r.close()
}

// require abandons the run unless a step of the repair succeeds in time.
func (s *scenario) require(step func(context.Context) error) {
	if err := await(repairTime, step); err != nil {
		s.report("%v", err)
		s.t.FailNow()
	}
}

// checkRecovery requires that nothing is left of the last episode: all members vote and serve,
// without a problem or an alarm, and all states and streams are the same.
func (s *scenario) checkRecovery() {
	for _, g := range s.groups {
		if open := replicasOf(g, s.all); len(open) < len(s.all) {
			s.report("liveness: after the repair, only %v are open", open)
			s.t.FailNow()
		}
	}
	s.require(func(ctx context.Context) error {
		for _, g := range s.groups {
			if err := s.checkHealth(ctx, g); err != nil {
				return fmt.Errorf("truth: after the repair: %w", err)
			}
		}
		return nil
	})
	s.onAllReady()
	inParallel(s.groups, func(g *group) {
		s.checkHistory(g)
		open := replicasOf(g, s.all)
		s.checkAgreement(open) // before a new command wakes an alarm or a stream that was forgotten
		skips := map[*replica]int64{}
		for _, r := range open {
			skips[r] = r.streams.watch.skips.Load()
		}
		inParallel(open, func(r *replica) {
			if err := r.serves(context.Background(), servingTime); err != nil {
				s.report("truth: %v is healthy, and does not serve: %v", r, err)
			}
		})
		s.checkAgreement(open)
		for _, r := range open {
			if r.streams.watch.skips.Load() > skips[r] {
				r.streams.watch.report("skips a command, although it has kept up")
			}
		}
		s.checkFeed(g)
	})
	if s.canary == nil { // otherwise the members warn of different results
		s.require(s.checkAllIsWell)
	}
	if s.t.Failed() {
		s.t.FailNow()
	}
}

// checkAgreement requires that the states and the streams of a healthy group become the same.
func (s *scenario) checkAgreement(open []*replica) {
	if err := await(recoveryTime, func(ctx context.Context) error {
		if err := compareStates(ctx, open); err != nil {
			return err
		}
		return open[0].read(ctx) // so that the streams must also reach unacknowledged commands
	}); err != nil {
		s.report("safety: %v", err)
	}
	for _, r := range open {
		if err := r.streams.await(recoveryTime, false); err != nil {
			s.report("streams: after the repair, %v", err)
		}
	}
}

func (s *scenario) checkHealth(ctx context.Context, g *group) error {
	for _, r := range replicasOf(g, s.all) {
		if err := r.Health(ctx); err != nil && !s.warnsOnlyOfCanary(r) {
			return fmt.Errorf("%v: %w", r, err)
		}
		status, err := r.Status(ctx)
		if err != nil {
			return fmt.Errorf("%v: %w", r, err)
		}
		voters := 0
		for _, m := range status.Members {
			if m.Voter {
				voters++
			}
		}
		if voters != len(s.members) {
			return fmt.Errorf("%v has the members %v, want %d voters", r, status.Members,
				len(s.members))
		}
	}
	return nil
}

// compareStates returns nil if all replicas have the same state, and all its alarms have rung.
func compareStates(ctx context.Context, open []*replica) error {
	var first string
	for _, r := range open {
		var state string
		var timers int
		err := r.Read(ctx, func(l *list) { state, timers = fmt.Sprint(*l), l.Timers.Len() })
		if first == "" {
			first = state
		}
		if err != nil || state != first || timers > 0 {
			return fmt.Errorf("%v has the state %s and the error %v, want %s without timers", r,
				state, err, first)
		}
	}
	return nil
}
