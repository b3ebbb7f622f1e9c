package value

import (
	"context"
	"sync"
	"sync/atomic"
)

// A gate holds callers back, in their order, until all earlier holds are released. The zero value
// is open. It is safe for concurrent use.
type gate struct {
	// last is closed when all holds so far are released. It is nil while the gate is open.
	last atomic.Pointer[chan struct{}]

	mu sync.Mutex
	// tail has the last hold, if further callers can join it. Guarded by mu.
	tail *callers
}

// callers share one hold and one goroutine. With one for each, a steady stream of callers would
// never find the gate open again.
type callers struct {
	ctx   context.Context
	calls []func() // guarded by the gate's mu
}

// hold closes the gate until release, which may be called again. earlier is closed when the holds
// before this one are released, or is nil.
func (g *gate) hold() (earlier *chan struct{}, release func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.holdLocked()
}

func (g *gate) holdLocked() (earlier *chan struct{}, release func()) {
	own := make(chan struct{})
	earlier, g.tail = g.last.Swap(&own), nil
	open := func() {
		awaitRelease(context.Background(), earlier)
		g.last.CompareAndSwap(&own, nil)
		close(own)
	}
	return earlier, sync.OnceFunc(func() {
		if isReleased(earlier) {
			open()
		} else {
			go open()
		}
	})
}

// wait waits until the present holds are released, or ctx is done.
func (g *gate) wait(ctx context.Context) { awaitRelease(ctx, g.last.Load()) }

func (g *gate) isOpen() bool { return g.last.Load() == nil }

// after calls f on another goroutine when wait would return, and holds later callers back until
// then.
func (g *gate) after(ctx context.Context, f func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.tail == nil || g.tail.ctx != ctx {
		earlier, release := g.holdLocked()
		g.tail = &callers{ctx: ctx}
		go g.serve(g.tail, earlier, release)
	}
	g.tail.calls = append(g.tail.calls, f)
}

func (g *gate) serve(c *callers, earlier *chan struct{}, release func()) {
	awaitRelease(c.ctx, earlier)
	g.mu.Lock()
	defer g.mu.Unlock()
	for len(c.calls) > 0 {
		calls := c.calls
		c.calls = nil
		g.mu.Unlock()
		for _, f := range calls {
			f()
		}
		g.mu.Lock()
	}
	if g.tail == c {
		g.tail = nil
	}
	release()
}

func isReleased(released *chan struct{}) bool {
	if released == nil {
		return true
	}
	select {
	case <-*released:
		return true
	default:
		return false
	}
}

func awaitRelease(ctx context.Context, released *chan struct{}) {
	if released != nil {
		select {
		case <-*released:
		case <-ctx.Done():
		}
	}
}
