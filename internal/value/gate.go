package value

import (
	"context"
	"sync"
	"sync/atomic"
)

// A gate blocks callers until all holds that began before their call are released. The zero value
// is open. It is safe for concurrent use.
type gate struct {
	// last is closed when all holds so far are released. It is nil while the gate is open.
	last atomic.Pointer[chan struct{}]
}

// hold closes the gate until release is called. Further calls of release do nothing.
func (g *gate) hold() (release func()) {
	own := make(chan struct{})
	earlier := g.last.Swap(&own)
	open := func() {
		awaitRelease(context.Background(), earlier)
		g.last.CompareAndSwap(&own, nil)
		close(own)
	}
	return sync.OnceFunc(func() {
		if isReleased(earlier) {
			open()
		} else {
			go open()
		}
	})
}

// wait waits until the current holds are released, or ctx is done.
func (g *gate) wait(ctx context.Context) { awaitRelease(ctx, g.last.Load()) }

// opened returns a channel that is closed when wait would return, or nil if the gate is open.
func (g *gate) opened() <-chan struct{} {
	if last := g.last.Load(); last != nil {
		return *last
	}
	return nil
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
