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
}

// hold closes the gate until release, which may be called again. earlier is closed when the holds
// before this one are released, or is nil.
func (g *gate) hold() (earlier *chan struct{}, release func()) {
	own := make(chan struct{})
	earlier = g.last.Swap(&own)
	return earlier, sync.OnceFunc(func() {
		go func() {
			awaitRelease(context.Background(), earlier)
			g.last.CompareAndSwap(&own, nil)
			close(own)
		}()
	})
}

// wait waits until the present holds are released, or ctx is done.
func (g *gate) wait(ctx context.Context) { awaitRelease(ctx, g.last.Load()) }

func (g *gate) isOpen() bool { return g.last.Load() == nil }

// after calls f on another goroutine when wait would return, and holds later callers back until
// then.
func (g *gate) after(ctx context.Context, f func()) {
	earlier, release := g.hold()
	go func() {
		defer release()
		awaitRelease(ctx, earlier)
		f()
	}()
}

func awaitRelease(ctx context.Context, released *chan struct{}) {
	if released != nil {
		select {
		case <-*released:
		case <-ctx.Done():
		}
	}
}
