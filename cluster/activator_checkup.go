package raftcluster

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/cluster/internal/roster"
)

// A checkup summarizes the stuck and the failing grains of this process, by kind.
type checkup struct{ stuck, failing map[string]ailment }

// An ailment counts the grains of one kind that have a problem, and describes the grain with the
// lowest identity as an example.
type ailment struct {
	grains           int
	identity, detail string
}

func addAilment(byKind map[string]ailment, id grainID, detail string) {
	a := byKind[id.kind]
	if a.grains++; a.grains == 1 || id.identity < a.identity {
		a.identity, a.detail = id.identity, detail
	}
	byKind[id.kind] = a
}

// check inspects all grains. It holds the lock for one shard at a time, so that it delays requests
// only briefly.
func (act *activator) check() checkup {
	c := checkup{stuck: map[string]ailment{}, failing: map[string]ailment{}}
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
			addAilment(c.failing, id, last.cause)
		}
	}
	act.mu.Unlock()
	for _, s := range shards {
		act.checkShard(s, c)
	}
	return c
}

func (act *activator) checkShard(s *ownedShard, c checkup) {
	act.mu.Lock()
	defer act.mu.Unlock()
	at := clock.Now()
	for identity, a := range s.grains {
		id := grainID{s.id.Kind, identity}
		if age := a.turnAge(at); age > act.drainTimeout {
			addAilment(c.stuck, id, age.Truncate(time.Second/10).String())
		}
		if cause := a.cause(); cause != "" {
			addAilment(c.failing, id, cause)
		}
	}
}

// problems describes the stuck and the failing grains, for the status.
func (c checkup) problems() (problems []string) {
	for _, kind := range slices.Sorted(maps.Keys(c.stuck)) {
		a := c.stuck[kind]
		problems = append(problems, fmt.Sprintf("%s has been stuck in one message, or in its "+
			"start or stop, for %s",
			a.subject(kind), a.detail))
	}
	for _, kind := range slices.Sorted(maps.Keys(c.failing)) {
		a := c.failing[kind]
		problems = append(problems, fmt.Sprintf("%s fails to start: %q", a.subject(kind), a.detail))
	}
	return problems
}

func (a ailment) subject(kind string) string {
	subject := fmt.Sprintf("the grain %q of kind %q", a.identity, kind)
	if a.grains > 1 {
		subject += fmt.Sprintf(", like %d others,", a.grains-1)
	}
	return subject
}
