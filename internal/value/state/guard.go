package state

import (
	"context"
	"errors"
	"reflect"
	"sync/atomic"

	"example.com/raftactor/internal/platform/locks"
	"example.com/raftactor/internal/value/codec"
	"example.com/raftactor/internal/value/ordered"
)

// A Guard has a state, which is a pointer of the same type in all methods. It is safe for
// concurrent use.
type Guard struct {
	shape shape
	// onHoldUp is nil until [Guard.OnHoldUp].
	onHoldUp atomic.Pointer[func()]

	mu locks.RWMutex // held while the application's functions run
	// Guarded by mu.

	state  any
	access ordered.Access
	// failure is the error of a write that may have left the state half changed.
	failure error
	sweeps  sweeps
}

// errInterrupted is the failure of a write that has ended its goroutine.
var errInterrupted = errors.New("apply has not returned")

// New returns a guard of a state.
func New(state any) *Guard {
	t := reflect.TypeOf(state).Elem()
	s := shapeOf(t)
	s.isFlat = s.isFlat && !codec.HasLinkedCollections(t)
	return &Guard{shape: s, state: state}
}

// Read calls see, which does not change the state, unless a write has failed.
func (g *Guard) Read(see func(state any)) error {
	g.mu.RLock()
	defer g.mu.RUnlock()
	if g.failure == nil {
		see(g.state)
	}
	return g.failure
}

// ReadWithin is like [Guard.Read], but waits for a writer only until ctx is done.
func (g *Guard) ReadWithin(ctx context.Context, see func(state any)) error {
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
func (g *Guard) Write(change func(state any) error) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.failure != nil {
		return g.failure
	}
	g.access.IsWriting = true
	g.failure = errInterrupted
	g.failure = change(g.state)
	g.access.IsWriting = false
	g.scheduleSweep()
	return g.failure
}

// Replace replaces the state, and calls then before a reader sees the new one.
func (g *Guard) Replace(state any, then func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.state, g.failure = state, nil
	then()
	g.sweeps.isForced = true
	g.scheduleSweep()
}

// Refill is like [Guard.Replace] with a state that fill has yet to fill. It gives up the old state
// first, so that the two need no memory together. Readers wait meanwhile. After an error of fill,
// no reader sees the state any more.
func (g *Guard) Refill(state any, fill func() error) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.state, g.failure = state, errInterrupted
	g.sweeps.isForced = true
	g.scheduleSweep()
	g.failure = fill()
	return g.failure
}

// Freeze calls capture, which may freeze the Maps of the state. It first passes each to attach, so
// that the Map can tell the writer from readers.
func (g *Guard) Freeze(capture func(state any, attach func(codec.Collection))) error {
	defer g.timeHoldUp().Stop()
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.failure == nil {
		capture(g.state, func(c codec.Collection) { c.(ordered.Attacher).Attach(&g.access) })
	}
	return g.failure
}
