package routing

import (
	"fmt"
	"log/slog"
	"sync"
	"time"

	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/cluster/internal/topics"
)

// lossMemory is how long the status reports a loss, and also the pause between two warnings.
const lossMemory = time.Minute

// Losses reports the messages of topics that this process has dropped. It keeps only a count and
// the last example, so that it does not grow with the subscribers. All methods are safe for
// concurrent use.
type Losses struct {
	logger *slog.Logger

	mu sync.Mutex // guards the fields below
	// count covers the time since the last lossMemory without a loss.
	count            int
	subscriber       topics.Subscription
	cause            error
	lostAt, warnedAt clock.Instant
}

func (l *Losses) record(subscriber topics.Subscription, count int, cause error) {
	if count == 0 {
		return
	}
	at := clock.Now()
	l.mu.Lock()
	if at-l.lostAt >= lossMemory {
		l.count = 0
	}
	l.count += count
	l.subscriber, l.cause, l.lostAt = subscriber, cause, at
	warns := at-l.warnedAt >= lossMemory
	if warns {
		l.warnedAt = at
	}
	l.mu.Unlock()
	if warns {
		l.logger.Warn("a subscriber misses messages of a topic", "subscriber", describe(subscriber),
			"error", cause)
	}
}

// Problems describes the recent losses, for the status.
func (l *Losses) Problems() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	if clock.Now()-l.lostAt >= lossMemory {
		return nil
	}
	return []string{fmt.Sprintf("subscribers have missed %d messages of topics, most recently "+
		"%s: %v", l.count, describe(l.subscriber), l.cause)}
}

func describe(s topics.Subscription) string {
	if s.Sort == topics.Actor {
		return fmt.Sprintf("the actor %q at %s", s.Name, s.Scope)
	}
	return fmt.Sprintf("the grain %q of kind %q in the topic %q", s.Name, s.Scope, s.Topic)
}
