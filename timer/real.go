package timer

import "time"

// resolution is the shortest sleep of a Real source. Subscribers that are due within the same
// millisecond share one wakeup.
const resolution = time.Millisecond

// A Real source follows the monotonic clock. Calls are up to about a millisecond late.
type Real struct {
	schedule schedule
	start    time.Time

	// Guarded by schedule.mu.
	timer            *time.Timer // calls run
	running, stopped bool
}

var _ Source = (*Real)(nil)

// NewReal returns a source that follows the clock.
func NewReal() *Real {
	r := &Real{start: time.Now()}
	r.timer = time.AfterFunc(intervalMax, r.run)
	r.timer.Stop() // a pending timer would keep an unused source in memory
	return r
}

// Subscribe implements Source. After Stop, tick is never called.
func (r *Real) Subscribe(interval time.Duration, tick func(elapsed int)) *Subscription {
	r.schedule.mu.Lock()
	defer r.schedule.mu.Unlock()
	s := r.schedule.add(time.Since(r.start), interval, tick)
	s.cancelled = r.stopped
	r.startTimer()
	return s
}

// Stop cancels all subscriptions, as [Subscription.Cancel] does. It may be called again.
func (r *Real) Stop() {
	r.schedule.mu.Lock()
	defer r.schedule.mu.Unlock()
	r.stopped = true
	for _, s := range r.schedule.subscriptions {
		s.cancelled = true
	}
	r.timer.Stop()
}

// startTimer starts the timer for the next call. The caller holds mu.
func (r *Real) startTimer() {
	if due, ok := r.schedule.next(); ok && !r.running {
		r.timer.Reset(max(resolution, due-time.Since(r.start)))
	}
}

// run calls the subscribers that are due.
func (r *Real) run() {
	r.schedule.mu.Lock()
	defer r.schedule.mu.Unlock()
	if r.running {
		return // an earlier run is still calling subscribers
	}
	r.running = true
	r.schedule.runDue(time.Since(r.start))
	r.running = false
	r.startTimer()
}
