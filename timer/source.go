package timer

import "time"

// A Source calls its subscribers when their ticks are due. It is safe for concurrent use.
type Source interface {
	// Subscribe calls tick whenever an interval has passed, with the number of intervals since the
	// last call. That is more than 1 if the source missed some. A source makes one call at a time,
	// so tick must be quick, must not block and must not panic. It may use the source and its
	// subscriptions. Subscribe panics if interval is not positive.
	Subscribe(interval time.Duration, tick func(elapsed int)) *Subscription
}

// A Subscription receives ticks from a [Source]. Its methods are safe for concurrent use.
type Subscription struct {
	schedule *schedule
	tick     func(elapsed int)
	interval time.Duration

	// Guarded by schedule.mu.
	due       time.Duration // the time of the next call
	cancelled bool
}

// Cancel ends the subscription. One call that is already due may still run. Like [time.Timer.Stop],
// Cancel does not wait for that call. It therefore never blocks, and a subscriber may use it during
// a call. Cancel may be called again.
func (s *Subscription) Cancel() {
	s.schedule.mu.Lock()
	defer s.schedule.mu.Unlock()
	s.cancelled = true
}
