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

// A survey asks the members of all groups for an overview, when a request needs a new one. It is
// safe for concurrent use.
type survey struct {
	groups *groupSet

	mu     sync.Mutex
	latest *surveyRound // guarded by mu; nil before the first
}

// A surveyRound computes one overview. Its other fields are valid once done is closed.
type surveyRound struct {
	done     chan struct{}
	overview redactable[*overview]
	expires  time.Time
}

// current returns an overview that has not expired, or nil pointers if ctx is done first. In that
// case the round continues, and the next call gets its result.
func (s *survey) current(ctx context.Context) redactable[*overview] {
	s.mu.Lock()
	if s.latest == nil || isClosed(s.latest.done) && time.Now().After(s.latest.expires) {
		s.latest = &surveyRound{done: make(chan struct{})}
		go s.latest.run(s.groups.onePerGroup())
	}
	round := s.latest
	s.mu.Unlock()
	select {
	case <-round.done:
		return round.overview
	case <-ctx.Done():
		return redactable[*overview]{}
	}
}

func (r *surveyRound) run(groups []*watcher) {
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
