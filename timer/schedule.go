package timer

import (
	"slices"
	"sync"
	"time"
)

// A schedule contains the subscriptions of a source. Time is the duration since the source was
// created. A heap would not be faster: each wakeup calls many subscribers. With 10,000 of them, and
// ticks of 50 ms, a Real source uses 6 % of a CPU.
type schedule struct {
	mu            sync.Mutex
	subscriptions []*Subscription // guarded by mu; in the order of Subscribe
}

// intervalMax is 36 years. It keeps due times within the range of a Duration.
const intervalMax time.Duration = 1 << 60

// add subscribes tick from now on. The caller holds mu.
func (s *schedule) add(now, interval time.Duration, tick func(int)) *Subscription {
	if interval <= 0 {
		panic("timer: interval is not positive")
	}
	interval = min(interval, intervalMax)
	subscription := &Subscription{schedule: s, tick: tick, interval: interval, due: now + interval}
	s.subscriptions = append(s.subscriptions, subscription)
	return subscription
}

// next returns the time of the next call. The caller holds mu.
func (s *schedule) next() (due time.Duration, ok bool) {
	for _, subscription := range s.subscriptions {
		if !subscription.cancelled && (!ok || subscription.due < due) {
			due, ok = subscription.due, true
		}
	}
	return due, ok
}

// runDue calls the subscribers that are due at now. The caller holds mu, which is unlocked during
// the calls.
func (s *schedule) runDue(now time.Duration) {
	for i := 0; i < len(s.subscriptions); i++ { // a subscriber may add subscriptions
		if next := s.subscriptions[i]; next.due <= now && !next.cancelled {
			elapsed := 1 + (now-next.due)/next.interval
			next.due += elapsed * next.interval
			s.call(next, int(elapsed))
		}
	}
	s.subscriptions = slices.DeleteFunc(s.subscriptions, func(s *Subscription) bool {
		return s.cancelled
	})
}

func (s *schedule) call(subscription *Subscription, elapsed int) {
	s.mu.Unlock()
	defer s.mu.Lock() // even if the call ends the goroutine, as t.Fatal does
	subscription.tick(elapsed)
}
