// Package idle lets a simulation skip the time in which its processes have nothing to do.
//
// Fake time jumps from one timer to the next, and an idle process has dozens of timers in each
// second: ticks, keepalives, renewals of leases, checks of the disk. A month of them would take
// many minutes. Each loop that only polls for work therefore passes a [Gate] before its next round.
// While the gate is closed, only the timers of real work are left, such as alarms, reminders and
// the application's timers, and the clock jumps between them.
//
// A loop that ignores the gate slows the simulation down. It breaks nothing, unless it depends on a
// different loop that the gate has paused. Outside of a simulation the gate is nil, and all methods
// return at once.
package idle

import (
	"context"
	"sync"
	"time"
)

// A Gate pauses the periodic loops of all processes of a simulation while it is closed. The zero
// value is open, and so is nil. It is safe for concurrent use.
type Gate struct {
	mu sync.Mutex
	// Guarded by mu.

	// opened is nil while the gate is open.
	opened chan struct{}
	// The gate is closed from closedAt until opensAt at the latest.
	closedAt, opensAt time.Time
	// skipped is the total duration of the earlier periods in which the gate was closed.
	skipped time.Duration
}

// Hold waits while the gate is closed. A loop calls it between its timer and its work.
func (g *Gate) Hold() {
	if g == nil {
		return
	}
	g.mu.Lock()
	opened := g.opened
	g.mu.Unlock()
	if opened != nil {
		<-opened
	}
}

// Stretch returns pause or, if that is longer, the time until the closed gate opens at the latest.
// It is for a loop that cannot call Hold, because it also waits for real work.
func (g *Gate) Stretch(pause time.Duration) time.Duration {
	if g == nil {
		return pause
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.opened == nil {
		return pause
	}
	return max(pause, time.Until(g.opensAt))
}

// Skipped returns the time for which the gate has been closed so far. Anything that a held loop
// would have renewed, such as a lease, must not age during that time.
func (g *Gate) Skipped() time.Duration {
	if g == nil {
		return 0
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.opened == nil {
		return g.skipped
	}
	return g.skipped + time.Since(g.closedAt)
}

// CloseFor closes the gate, and returns when it is open again: after the duration d, or after a
// call of Open.
func (g *Gate) CloseFor(d time.Duration) {
	opened := make(chan struct{})
	g.mu.Lock()
	g.opened, g.closedAt, g.opensAt = opened, time.Now(), time.Now().Add(d)
	g.mu.Unlock()
	select {
	case <-opened:
	case <-time.After(d):
		g.Open()
	}
}

// Open opens the gate, which releases the loops that wait in Hold. The simulation calls it when a
// process has work.
func (g *Gate) Open() {
	if g == nil {
		return
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.opened != nil {
		close(g.opened)
		g.opened, g.skipped = nil, g.skipped+time.Since(g.closedAt)
	}
}

type contextKey struct{}

// NewContext returns a context that carries a gate to the loops that run under it.
func NewContext(ctx context.Context, g *Gate) context.Context {
	return context.WithValue(ctx, contextKey{}, g)
}

// FromContext returns the gate of a context, or nil.
func FromContext(ctx context.Context) *Gate {
	g, _ := ctx.Value(contextKey{}).(*Gate)
	return g
}
