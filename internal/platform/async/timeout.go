package async

import (
	"context"
	"sync/atomic"
	"time"
)

// periodsPerTimeout is the number of periods into which a SharedTimeout divides its duration. Each
// period needs one timer, and a request may time out one period late.
const periodsPerTimeout = 256

// A SharedTimeout limits the time of many requests without a timer for each. All requests that
// begin within a short period get the same context. It is safe for concurrent use.
type SharedTimeout struct {
	timeout time.Duration
	latest  atomic.Pointer[period]
}

// A period holds the context for the requests that begin before its end.
type period struct {
	end time.Time
	ctx context.Context
	// cancel is never called, because it is unknown when the last request ends. The deadline frees
	// ctx.
	cancel context.CancelFunc
}

// NewSharedTimeout returns a timeout. It has no timer until it is used.
func NewSharedTimeout(timeout time.Duration) *SharedTimeout {
	return &SharedTimeout{timeout: timeout}
}

// Context returns a context that ends after the timeout, or up to 0.4 % later.
func (s *SharedTimeout) Context() context.Context {
	p := s.latest.Load()
	if p == nil || time.Until(p.end) < 0 {
		p = &period{end: time.Now().Add(s.timeout / periodsPerTimeout)}
		p.ctx, p.cancel = context.WithDeadline(context.Background(), p.end.Add(s.timeout))
		s.latest.Store(p)
	}
	return p.ctx
}
