package link

import (
	"sync"
	"time"
)

// A sender adds marks to its frames, which the receiver echoes. The sender may limit the bytes that
// no echo has confirmed yet (window.go). Only release 0.4 uses the offset of the light lane and the
// time of arrival.

// A mark is a position in each lane of a connection. Its times are in nanoseconds, sentAt on the
// sender's clock, and arrivedAt on the receiver's.
type mark struct {
	offsets           [lanes]int64
	sentAt, arrivedAt int64
}

func (c *coder) mark(m *mark) {
	c.size(&m.offsets[lightLane])
	c.size(&m.offsets[floodLane])
	c.size(&m.sentAt)
	c.size(&m.arrivedAt)
}

// An echo stores the last mark that the other side has sent. A connection's reader and its writer
// use it.
type echo struct {
	mu sync.Mutex
	// Guarded by mu.

	start time.Time // the origin of this side's clock; zero before the first mark
	last  mark
	isDue bool
	// shortestTransit is the smallest arrivedAt - sentAt so far. It includes the unknown offset
	// between the two clocks.
	shortestTransit int64
}

// onMark records a mark. A system that is short of CPU reads every mark late, and the sender would
// then send next to nothing. An overloaded system therefore echoes the marks as if they had arrived
// promptly.
func (e *echo) onMark(m mark, isShortOfCPU bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.start.IsZero() {
		e.start, e.shortestTransit = time.Now(), -m.sentAt
	}
	m.arrivedAt = int64(time.Since(e.start))
	e.shortestTransit = min(e.shortestTransit, m.arrivedAt-m.sentAt)
	if isShortOfCPU {
		m.arrivedAt = m.sentAt + e.shortestTransit
	}
	e.last, e.isDue = m, true
}

// take returns the last mark, and reports whether it still needs its echo.
func (e *echo) take() (m mark, isDue bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	isDue, e.isDue = e.isDue, false
	return e.last, isDue
}
