package state

import (
	"context"
	"errors"
	"reflect"
	"sync/atomic"

	"example.com/raftactor/internal/platform/locks"
	"example.com/raftactor/internal/value/codec/alias"
	"example.com/raftactor/internal/value/codec/schema"
	"example.com/raftactor/internal/value/ordered"
)

// A Guard protects a state with a read-write lock. In all methods, the state is a pointer of the
// same type. A Guard is safe for concurrent use.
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

// errInterrupted is the failure of a write that has not returned, as after runtime.Goexit.
var errInterrupted = errors.New("apply has not returned")

// New returns a guard of a state.
func New(state any) *Guard {
	t := reflect.TypeOf(state).Elem()
	s := shapeOf(t)
	s.isFlat = s.isFlat && !alias.HasLinkedCollections(t)
	return &Guard{shape: s, state: state}
}

// Read calls see with the state, which see must not change. If a write has failed, Read returns
// that failure instead.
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

// TryRead calls see with the state and returns true, unless [Guard.Read] would wait or fail.
func (g *Guard) TryRead(see func(state any)) bool {
	if !g.mu.TryRLock() {
		return false
	}
	defer g.mu.RUnlock()
	if g.failure == nil {
		see(g.state)
	}
	return g.failure == nil
}

// Write calls change with exclusive access to the state. If change fails, the state may be half
// changed, so all later reads and writes return that error.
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

// Replace replaces the state. It calls the function then before any reader sees the new state.
func (g *Guard) Replace(state any, then func()) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.state, g.failure = state, nil
	then()
	g.sweeps.isForced = true
	g.scheduleSweep()
}

// Refill is like [Guard.Replace], but takes an empty state, which fill then populates. It drops the
// old state first, so that the two are never in memory together. Readers wait meanwhile. If fill
// fails, all later reads return that error.
func (g *Guard) Refill(state any, fill func() error) error {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.state, g.failure = state, errInterrupted
	g.sweeps.isForced = true
	g.scheduleSweep()
	g.failure = fill()
	return g.failure
}

// Freeze calls capture with exclusive access, so that it can take copy-on-write views of the
// state's Maps. capture must first pass each Map to attach. The Map then knows whether a write is
// running, and copies values only for the writer.
func (g *Guard) Freeze(capture func(state any, attach func(schema.Collection))) error {
	defer g.timeHoldUp().Stop()
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.failure == nil {
		capture(g.state, func(c schema.Collection) { c.(ordered.Attacher).Attach(&g.access) })
	}
	return g.failure
}
