package state

import (
	"context"
	"reflect"

	"example.com/raftactor/internal/locks"
	"example.com/raftactor/internal/value/codec"
	"example.com/raftactor/internal/value/ordered"
)

// A Guard has a state of type S. It is safe for concurrent use.
type Guard[S any] struct {
	shape shape

	mu locks.RWMutex // held while the application's functions run
	// Guarded by mu.

	state  *S
	access ordered.Access
	// failure is the error of a write that may have left the state half changed.
	failure error
	sweeps  sweeps[S]
}

// New returns a guard of the zero value.
func New[S any]() *Guard[S] {
	s := shapeOf(reflect.TypeFor[S]())
	s.isFlat = s.isFlat && !codec.HasLinkedCollections(reflect.TypeFor[S]())
	return &Guard[S]{shape: s, state: new(S)}
}

// Read calls see, which does not change the state, unless a write has failed.
func (g *Guard[S]) Read(see func(*S)) error {
	g.mu.RLock()
	defer g.mu.RUnlock()
	if g.failure == nil {
		see(g.state)
	}
	return g.failure
}

// ReadWithin is like [Guard.Read], but waits for a writer only until ctx is done.
func (g *Guard[S]) ReadWithin(ctx context.Context, see func(*S)) error {
	if err := g.mu.RLockWithin(ctx); err != nil {
		return err
	}
	defer g.mu.RUnlock()
	if g.failure == nil {
		see(g.state)
	}
	return g.failure
}

// Write calls change. After an error of change, no reader sees the state any more.
func (g *Guard[S]) Write(change func(*S) error) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.failure != nil {
		return g.failure
	}
	g.access.IsWriting = true
	g.failure = change(g.state)
	g.access.IsWriting = false
	g.scheduleSweep()
	return g.failure
}

// Replace replaces the state, and calls then before a reader sees the new one.
func (g *Guard[S]) Replace(state *S, then func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.state, g.failure = state, nil
	then()
	g.sweeps.isForced = true
	g.scheduleSweep()
}

// Freeze calls capture, which may freeze the Maps of the state. It first passes each to attach, so
// that the Map can tell the writer from readers.
func (g *Guard[S]) Freeze(capture func(state *S, attach func(codec.Collection))) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.failure == nil {
		capture(g.state, func(c codec.Collection) { c.(ordered.Attacher).Attach(&g.access) })
	}
	return g.failure
}
