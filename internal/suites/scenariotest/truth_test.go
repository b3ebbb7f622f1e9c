package scenariotest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"syscall"
	"time"

	"go.opentelemetry.io/otel/sdk/metric/metricdata"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/observe/raftstatus"
)

const (
	// reportTime is the time after a fault in which the reports must show it.
	reportTime = 24 * electionTimeout
	// servingTime is the default timeout of a request. A ready member serves within it.
	servingTime = 5 * time.Second
)

// checkTruth compares the reports of each running program with the facts, while the faults last.
func (s *scenario) checkTruth() {
	inParallel(s.groups, func(g *group) {
		if !g.isDoomed.Load() && g != s.episode.flooder { // its commands wait behind its own flood
			inParallel(replicasOf(g, s.all), s.checkReadiness)
		}
	})
	inParallel(s.members, func(p *program) {
		if r := p.running(); r != nil {
			s.checkVerdicts(p, r)
			s.checkStalls(p, r)
			s.checkLivenessProbe(p, r)
			s.checkListing(p, r)
		}
	})
	s.checkExitCodes()
}

func (r *replica) health() error {
	ctx, cancel := context.WithTimeout(context.Background(), answerTime)
	defer cancel()
	return r.Health(ctx)
}

func (r *replica) isReady() bool { return !errors.Is(r.health(), raft.ErrNotReady) }

// checkReadiness requires that a ready replica serves, or stops being ready.
func (s *scenario) checkReadiness(r *replica) {
	e := s.episode
	mayComeAndGo := e.has(r.group, recurring) && (!e.mustAnswer(r.group) || !e.isFit(r.program, r.group))
	if mayComeAndGo || !r.isReady() {
		return
	}
	syncTime := s.episode.slowSync
	if !s.episode.mustAnswer(r.group) { // the majority may need a slow disk
		syncTime = max(syncTime, s.episode.slowestDisk)
	}
	limit := servingTime + syncsPerAnswer*syncTime
	_, term := s.leaderOf(r.group)
	err := r.serves(context.Background(), limit)
	// In an idle group, only this call reveals a hanging leader, and slow disks delay the next one.
	if _, now := s.leaderOf(r.group); err != nil && syncTime > 0 && now > term {
		err = r.serves(context.Background(), limit)
	}
	if err == nil || errors.Is(err, raft.ErrNoSpace) { // the disks of other members may be full
		return
	}
	if !r.isReady() { // a slow machine may catch up in the next seconds
		return
	}
	time.Sleep(answerTime) // an idle member may have noticed its problem only now
	if r.isReady() {
		s.report("truth: %v is ready, and does not serve: %v; its health: %v", r, err,
			r.health())
	}
}

// get returns the reply of a program's admin handler.
func (r *run) get(path string) *httptest.ResponseRecorder {
	reply := httptest.NewRecorder()
	r.admin.ServeHTTP(reply, httptest.NewRequest(http.MethodGet, path, nil))
	return reply
}

type verdict struct {
	Works                bool
	Level, Title, Reason string
}

// verdicts returns those of the overview, by group.
func (r *run) verdicts() (map[string]verdict, error) {
	var overview struct {
		Groups []struct {
			Name    string
			Verdict verdict
		}
	}
	err := json.NewDecoder(r.get("/groups").Body).Decode(&overview)
	all := map[string]verdict{}
	for _, g := range overview.Groups {
		all[g.Name] = g.Verdict
	}
	return all, err
}

// checkVerdicts requires that the overview has each group, and calls none good that has lost a
// member or a route, or in which one hangs.
func (s *scenario) checkVerdicts(p *program, r *run) {
	e := s.episode
	hasStall := map[*group]bool{}
	for _, g := range s.groups {
		hasStall[g] = slices.ContainsFunc(replicasOf(g, s.members), func(r *replica) bool {
			return s.stallMetric(r) != ""
		})
	}
	time.Sleep(answerTime) // the overview may be from a moment ago
	verdicts, err := r.verdicts()
	for _, g := range s.groups {
		v, isListed := verdicts[g.name]
		isWhole := !slices.ContainsFunc(s.members, func(other *program) bool {
			return !e.areConnected(p, other) || other.hasFailed(g)
		})
		switch {
		case e.shrinks[g] != nil:
		case !isListed:
			s.report("truth: the overview of %v lacks %v; error: %v", p, g, err)
		case v.Level == "good" && !isWhole:
			s.report("truth: %v lacks a member, and the verdict of %v is %+v", g, p, v)
		case v.Level == "good" && len(e.cuts) > 0:
			s.report("truth: a route of %v is cut, and the verdict of %v is %+v", g, p, v)
		case v.Level == "good" && hasStall[g]:
			s.report("truth: a member of %v hangs, and the verdict of %v is %+v", g, p, v)
		case v.Works && !s.hasRunningMajority(g):
			s.report("truth: %v has no majority, and the verdict of %v is %+v", g, p, v)
		}
	}
}

// stallMetric returns the gauge that must be above zero because a member hangs and reports it, or
// the empty string.
func (s *scenario) stallMetric(r *replica) string {
	switch i, status := s.episode.illnesses[seat{r.program, r.group}], r.status(); {
	case i == hungMachine && raftstatus.Has(status, raft.Problem_MACHINE_STALLED):
		if status.AppliedIndex >= status.CommitIndex { // a read hangs while no command waits
			return "raftactor.problem"
		}
		return "raftactor.apply.lag"
	case i == hungDisk && raftstatus.Has(status, raft.Problem_STORAGE_STALLED):
		return "raftactor.unsynced"
	}
	return ""
}

// checkStalls requires that the metrics and the group's readiness probe show a member that hangs.
func (s *scenario) checkStalls(p *program, r *run) {
	for _, g := range s.groups {
		open := p.replicaOf(g)
		if open == nil || s.episode.shrinks[g] != nil {
			continue
		}
		switch name := s.stallMetric(open); {
		case name == "":
		case r.gauge(name)[g.name] == 0:
			s.report("truth: %v hangs, and %s is 0", open, name)
		case r.get("/readyz?group="+g.name).Code == http.StatusOK:
			s.report("truth: %v hangs, and passes /readyz", open)
		}
	}
}

func (s *scenario) hasRunningMajority(g *group) bool {
	isOut := func(p *program) bool { return s.episode.lost[p] || p.hasFailed(g) }
	return len(slices.DeleteFunc(slices.Clone(s.members), isOut)) > len(s.members)/2
}

// checkLivenessProbe requires that the probe asks for a restart exactly if that can help.
func (s *scenario) checkLivenessProbe(p *program, r *run) {
	hasPanic := func(g *group) bool { return s.episode.illnesses[seat{p, g}] == panics }
	if s.episode.faultCount.Load() > 1 && slices.ContainsFunc(s.groups, hasPanic) {
		return // another fault may hide from the program whether the others fail, too
	}
	isEverywhere := func(g *group) bool {
		return !slices.ContainsFunc(s.members, func(other *program) bool {
			return s.episode.illnesses[seat{other, g}] != panics
		})
	}
	needsRestart := func() bool {
		return slices.ContainsFunc(s.groups, func(g *group) bool {
			return p.hasFailed(g) && !isEverywhere(g) && !s.hasLeftWithoutRoom(p, g)
		})
	}
	before, reply := needsRestart(), r.get("/livez")
	if isLive := reply.Code == http.StatusOK; isLive == before && isLive == needsRestart() {
		s.report("truth: %v needs a restart: %v; /livez has %d %s", p, before, reply.Code, reply.Body)
	}
}

// hasLeftWithoutRoom reports whether Leave could not delete the data of a failed replica. It has
// returned that error and closed the member, so no probe stands for it.
func (s *scenario) hasLeftWithoutRoom(p *program, g *group) bool {
	shrink := s.episode.shrinks[g]
	return shrink != nil && shrink.target == p && errors.Is(p.replicaOf(g).Err(), syscall.ENOSPC)
}

// checkListing requires that a program's list of groups and its metrics have each open member.
func (s *scenario) checkListing(p *program, r *run) {
	if s.episode.lost[p] || s.episode.illnesses[seat{p, s.groups[0]}] == recurring {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), recoveryTime)
	defer cancel()
	names, err := raftactor.GroupsAt(ctx, s.client.running().system, p.Address, s.client.Options)
	roles := r.gauge("raftactor.role")
	for _, g := range s.groups {
		if s.episode.shrinks[g] != nil {
			continue
		}
		if !slices.Contains(names, g.name) {
			s.report("truth: %v lists %v without %v; error: %v", p, names, g, err)
		}
		if _, ok := roles[g.name]; !ok {
			s.report("truth: %v has no metrics of %v", p, g)
		}
		if open := p.replicaOf(g); open != nil && open.health() != nil &&
			r.gauge("raftactor.problem")[g.name] == 0 && open.health() != nil {
			s.report("truth: %v has no problem in its metrics, and the health %v", open, open.health())
		}
	}
}

// gauge returns the highest value of an instrument for each group.
func (r *run) gauge(name string) map[string]int64 {
	var all metricdata.ResourceMetrics
	_ = r.metrics.Collect(context.Background(), &all) // the caller notices what is missing
	values := map[string]int64{}
	for _, scope := range all.ScopeMetrics {
		for _, m := range scope.Metrics {
			if gauge, ok := m.Data.(metricdata.Gauge[int64]); ok && m.Name == name {
				for _, point := range gauge.DataPoints {
					group, _ := point.Attributes.Value("group")
					values[group.AsString()] = max(values[group.AsString()], point.Value)
				}
			}
		}
	}
	return values
}

// checkAllIsWell returns nil if no probe, metric, exit code or verdict shows a problem.
func (s *scenario) checkAllIsWell(context.Context) error {
	const leaderRole = 3
	leaders := map[string]int{}
	for _, p := range s.members {
		r := p.running()
		if reply := r.get("/readyz"); reply.Code != http.StatusOK {
			return fmt.Errorf("truth: after the repair, /readyz of %v has %s", p, reply.Body)
		}
		if problems := r.gauge("raftactor.problem"); len(problems) > 0 {
			return fmt.Errorf("truth: after the repair, %v has problems in the metrics of %v", p, problems)
		}
		spare := r.gauge("raftactor.voters.spare")
		for name, role := range r.gauge("raftactor.role") {
			switch {
			case role != leaderRole:
			case p.Options.Priority == raftactor.NeverLeads:
				return fmt.Errorf("liveness: after the repair, %v leads %s, and never should", p, name)
			case int(spare[name]) != (len(s.members)-1)/2:
				return fmt.Errorf("truth: after the repair, %s has %d spare voters", name, spare[name])
			default:
				leaders[name]++
			}
		}
	}
	if hasSucceeded, output := s.raftctl("status"); !hasSucceeded {
		return fmt.Errorf("truth: after the repair, status --all fails:\n%s", output)
	}
	p := s.members[0]
	verdicts, err := p.running().verdicts()
	for _, g := range s.groups {
		if v := verdicts[g.name]; v.Level != "good" || leaders[g.name] != 1 {
			return fmt.Errorf("truth: after the repair, the metrics have %d leaders of %v, and "+
				"the verdict of %v is %+v; error: %v", leaders[g.name], g, p, v, err)
		}
	}
	return nil
}
