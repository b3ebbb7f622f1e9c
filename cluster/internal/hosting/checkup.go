package hosting

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/cluster/internal/roster"
)

// A Checkup summarizes the stuck and the failing grains of this process, by kind.
type Checkup struct{ Stuck, Failing map[string]Ailment }

// An Ailment counts the grains of one kind that have a problem, and describes the grain with the
// lowest identity as an example.
type Ailment struct {
	Grains           int
	identity, detail string
}

func addAilment(byKind map[string]Ailment, id grainID, detail string) {
	a := byKind[id.kind]
	if a.Grains++; a.Grains == 1 || id.identity < a.identity {
		a.identity, a.detail = id.identity, detail
	}
	byKind[id.kind] = a
}

// Check inspects all grains. It holds the lock for one shard at a time, so that it delays requests
// only briefly.
func (act *Activator) Check() Checkup {
	c := Checkup{Stuck: map[string]Ailment{}, Failing: map[string]Ailment{}}
	act.mu.Lock()
	shards := slices.Clone(act.lost)
	for _, s := range act.shards {
		if len(s.grains) > 0 {
			shards = append(shards, s)
		}
	}
	for id, last := range act.failures.byGrain {
		s := act.shards[roster.ShardID{Kind: id.kind, Index: roster.ShardOf(id.identity)}]
		if s == nil || !last.isProblem() {
			continue
		}
		if a := s.grains[id.identity]; a == nil ||
			a.cause() == "" && !a.hasServed.Load() && clock.Now()-a.began < time.Second {
			addAilment(c.Failing, id, last.cause)
		}
	}
	act.mu.Unlock()
	for _, s := range shards {
		act.checkShard(s, c)
	}
	return c
}

func (act *Activator) checkShard(s *ownedShard, c Checkup) {
	act.mu.Lock()
	defer act.mu.Unlock()
	at := clock.Now()
	for identity, a := range s.grains {
		id := grainID{s.id.Kind, identity}
		if age := a.turnAge(at); age > act.DrainTimeout {
			addAilment(c.Stuck, id, age.Truncate(time.Second/10).String())
		}
		if cause := a.cause(); cause != "" {
			addAilment(c.Failing, id, cause)
		}
	}
}

// Problems describes the stuck and the failing grains, for the status.
func (c Checkup) Problems() (problems []string) {
	for _, kind := range slices.Sorted(maps.Keys(c.Stuck)) {
		a := c.Stuck[kind]
		problems = append(problems, fmt.Sprintf("%s has been stuck in one message, or in its "+
			"start or stop, for %s",
			a.subject(kind), a.detail))
	}
	for _, kind := range slices.Sorted(maps.Keys(c.Failing)) {
		a := c.Failing[kind]
		problems = append(problems, fmt.Sprintf("%s fails to start: %q", a.subject(kind), a.detail))
	}
	return problems
}

func (a Ailment) subject(kind string) string {
	subject := fmt.Sprintf("the grain %q of kind %q", a.identity, kind)
	if a.Grains > 1 {
		subject += fmt.Sprintf(", like %d others,", a.Grains-1)
	}
	return subject
}
