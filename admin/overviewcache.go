package admin

import (
	"context"
	"sync"
	"time"

	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/platform/parallel"
)

const (
	// agePerGroup sets how long an overview is cached: this duration times the number of groups. The
	// cost of open pages thus does not grow with the number of groups. For example, an overview of
	// 1,000 groups is cached for 5 s.
	agePerGroup = 5 * time.Millisecond
	// surveyorsMax limits the groups that are asked at the same time.
	surveyorsMax = 16
	// surveyTimeout limits the time for the members of one group.
	surveyTimeout = 2 * time.Second
)

// An overviewCache surveys all groups when a request needs a new overview. It is safe for
// concurrent use.
type overviewCache struct {
	groups *groupSet

	mu     sync.Mutex
	latest *overviewRound // guarded by mu; nil before the first
}

// An overviewRound computes one overview. Its other fields are valid once done is closed.
type overviewRound struct {
	done     chan struct{}
	overview redactable[*overview]
	expires  time.Time
}

// current returns an overview that has not expired, or nil pointers if ctx is done first. In that
// case the round continues, and the next call gets its result.
func (c *overviewCache) current(ctx context.Context) redactable[*overview] {
	c.mu.Lock()
	if c.latest == nil || isClosed(c.latest.done) && time.Now().After(c.latest.expires) {
		c.latest = &overviewRound{done: make(chan struct{})}
		go c.latest.run(c.groups.onePerGroup())
	}
	round := c.latest
	c.mu.Unlock()
	select {
	case <-round.done:
		return round.overview
	case <-ctx.Done():
		return redactable[*overview]{}
	}
}

func (r *overviewRound) run(groups []*watcher) {
	defer close(r.done)
	summaries := make([]redactable[summary], len(groups))
	var silent group.Silence
	parallel.Each(len(groups), surveyorsMax, func(i int) {
		ctx, cancel := context.WithTimeout(context.Background(), surveyTimeout)
		defer cancel()
		g := groups[i].group
		all := requestStatuses(ctx, briefly(g), &silent)
		summaries[i] = redactable[summary]{summarize(g, all), summarize(g, all.redacted())}
	})
	full, redacted := []summary{}, []summary{} // empty lists in JSON, not null
	for i, s := range summaries {
		if !groups[i].isGone() {
			full, redacted = append(full, s.full), append(redacted, s.redacted)
		}
	}
	now := time.Now()
	r.overview = redactable[*overview]{newOverview(now, full), newOverview(now, redacted)}
	r.expires = now.Add(max(viewAgeMax, time.Duration(len(full))*agePerGroup))
}
