package link

import "sync"

// A sender adds marks to its frames, which the receiver echoes. The sender may limit the bytes that
// no echo has confirmed yet (window.go).

// A mark is a position in the floods of a connection.
type mark struct {
	offset int64
	sentAt int64 // in nanoseconds, on the sender's clock
}

func (c *coder) mark(m *mark) {
	var reserved int64 // the other fields keep their places
	c.size(&reserved)
	c.size(&m.offset)
	c.size(&m.sentAt)
}

// An echo stores the last mark that the other side has sent. A connection's reader and its writer
// use it.
type echo struct {
	mu    sync.Mutex
	last  mark // guarded by mu
	isDue bool // guarded by mu
}

func (e *echo) onMark(m mark) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.last, e.isDue = m, true
}

// take returns the last mark, and reports whether it still needs its echo.
func (e *echo) take() (m mark, isDue bool) {
	e.mu.Lock()
	defer e.mu.Unlock()
	isDue, e.isDue = e.isDue, false
	return e.last, isDue
}
