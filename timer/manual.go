package timer

import "time"

// A Manual source is a clock that a test advances. It calls subscribers on the goroutine that
// advances it. Subscribers that are due at the same time are called in the order of Subscribe.
//
// Only one goroutine at a time may advance the clock, and a subscriber must not advance it during a
// call.
type Manual struct {
	schedule schedule
	now      time.Duration // guarded by schedule.mu
}

var _ Source = (*Manual)(nil)

// NewManual returns a source whose time is zero.
func NewManual() *Manual { return new(Manual) }

// Subscribe implements Source.
func (m *Manual) Subscribe(interval time.Duration, tick func(elapsed int)) *Subscription {
	m.schedule.mu.Lock()
	defer m.schedule.mu.Unlock()
	return m.schedule.add(m.now, interval, tick)
}

// Now returns the time since the source was created. While Advance calls a subscriber, Now returns
// the time at which that call was due.
func (m *Manual) Now() time.Duration {
	m.schedule.mu.Lock()
	defer m.schedule.mu.Unlock()
	return m.now
}

// Next returns the time until the next call. ok is false if there is none.
func (m *Manual) Next() (wait time.Duration, ok bool) {
	m.schedule.mu.Lock()
	defer m.schedule.mu.Unlock()
	due, ok := m.schedule.next()
	return due - m.now, ok
}

// Advance moves the clock from one due time to the next, so that no subscriber misses a tick.
func (m *Manual) Advance(d time.Duration) {
	m.schedule.mu.Lock()
	defer m.schedule.mu.Unlock()
	end := m.now + d
	for due, ok := m.schedule.next(); ok && due <= end; due, ok = m.schedule.next() {
		m.now = max(m.now, due)
		m.schedule.runDue(m.now)
	}
	m.now = end
}

// Jump moves the clock at once, as if the process had been suspended. A subscriber that has missed
// ticks receives all of them in one call.
func (m *Manual) Jump(d time.Duration) {
	m.schedule.mu.Lock()
	defer m.schedule.mu.Unlock()
	m.now += d
	m.schedule.runDue(m.now)
}
