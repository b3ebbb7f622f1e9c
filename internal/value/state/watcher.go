package state

import (
	"context"
	"reflect"
	"time"

	"example.com/raftactor/internal/value/ordered"
)

const (
	// pauseFactor is the pause between two sweeps, which wake all watchers, as a multiple of the time
	// that the watchers' reads take. Changes that do not concern the watchers thus cost the writer
	// about a twentieth of its time. After a slow read, a watcher also pauses for pauseFactor/4 times
	// the duration of that read.
	pauseFactor = 20
	// slowRead is the duration from which a read counts as slow, so that its watcher pauses before
	// the next read.
	slowRead = 200 * time.Microsecond
	// wakeCost is the estimated cost of waking a watcher's goroutine, without its read.
	wakeCost = 2 * time.Microsecond
	// sweepPauseMin keeps a few quick watchers from reading after each write.
	sweepPauseMin = time.Millisecond
)

// A Watcher reads the state repeatedly, and waits for changes in between. One goroutine owns it.
type Watcher struct {
	guard  *Guard
	reader ordered.Reader
	// cost is the duration of the last read. It is written under the guard's lock.
	cost time.Duration
	// hasRead is true once the first read has registered the watcher with the guard.
	hasRead bool
	// holdUp reports a read that blocks other readers for too long: see [Guard.OnHoldUp]. It is nil
	// before the first read.
	holdUp *time.Timer
}

// sweeps schedules the sweeps, which wake all watchers when the state has changed outside the
// tracked trees.
type sweeps struct {
	watchers map[*Watcher]struct{}
	// timer is not nil while a sweep is scheduled, and next is the earliest time for one.
	timer *time.Timer
	next  time.Time
	// swept is a shallow copy of the state at the last sweep, if shape.isFlat. All watchers have seen
	// that state, or will see it.
	swept reflect.Value
	// isForced makes the next sweep wake the watchers even if the state seems unchanged.
	isForced bool
}

// NewWatcher returns a watcher. Close it after use.
func (g *Guard) NewWatcher() *Watcher {
	return &Watcher{guard: g, reader: ordered.Reader{Changed: make(chan struct{}, 1)}}
}

// Read is like [Guard.Read], and records what see depends on.
func (w *Watcher) Read(see func(state any)) error { return w.ReadWithin(context.Background(), see) }

// ReadWithin is like [Watcher.Read], but waits for the state only until ctx is done.
func (w *Watcher) ReadWithin(ctx context.Context, see func(state any)) error {
	g := w.guard
	if w.holdUp == nil {
		w.holdUp = g.timeHoldUp()
	} else {
		w.holdUp.Reset(holdUpTime)
	}
	defer w.holdUp.Stop()
	if err := g.mu.LockWithin(ctx); err != nil {
		return err
	}
	defer g.mu.Unlock()
	if g.failure != nil {
		return g.failure
	}
	if g.sweeps.watchers == nil {
		g.sweeps.watchers = map[*Watcher]struct{}{}
		g.recordSwept()
	}
	g.sweeps.watchers[w], w.hasRead = struct{}{}, true
	if g.shape.isFlat && g.isChanged() { // wake this watcher even if the change is undone
		g.sweeps.isForced = true
	}
	g.shape.attach(reflect.ValueOf(g.state).Elem(), &g.access)
	start := time.Now()
	g.access.Track(&w.reader, func() { see(g.state) })
	w.cost = time.Since(start)
	return nil
}

// Wait returns when the state that the last read has seen may have changed, or when ctx is done.
func (w *Watcher) Wait(ctx context.Context) error {
	if w.cost >= slowRead {
		select {
		case <-time.After(w.cost * pauseFactor / 4):
		case <-ctx.Done():
		}
	}
	select {
	case <-w.reader.Changed:
	case <-ctx.Done():
	}
	return ctx.Err()
}

// Close ends the watcher. It does not wait for the state's lock, which a hanging function may hold.
func (w *Watcher) Close() {
	if !w.hasRead {
		return
	}
	done, cancel := context.WithCancel(context.Background())
	cancel()
	if w.guard.mu.LockWithin(done) == nil {
		w.closeAndUnlock()
		return
	}
	go func() {
		defer w.guard.timeHoldUp().Stop()
		w.guard.mu.Lock()
		w.closeAndUnlock()
	}()
}

func (w *Watcher) closeAndUnlock() {
	g := w.guard
	defer g.mu.Unlock()
	w.reader.Reset()
	delete(g.sweeps.watchers, w)
	if len(g.sweeps.watchers) == 0 {
		g.sweeps.watchers, g.sweeps.swept = nil, reflect.Value{}
	}
}

// scheduleSweep schedules a check for changes outside the Maps, unless one is pending or no watcher
// exists. It is called after each write. The caller holds the lock, as it does for isChanged and
// recordSwept.
func (g *Guard) scheduleSweep() {
	if s := &g.sweeps; s.watchers != nil && s.timer == nil {
		s.timer = time.AfterFunc(time.Until(s.next), g.sweep)
	}
}

func (g *Guard) sweep() {
	defer g.timeHoldUp().Stop()
	g.mu.Lock()
	defer g.mu.Unlock()
	s, cost := &g.sweeps, time.Duration(0)
	if s.watchers != nil && (s.isForced || g.failure != nil || g.isChanged()) {
		for w := range s.watchers {
			cost += w.cost + wakeCost
			w.reader.Notify()
		}
		g.recordSwept()
	}
	s.timer, s.next = nil, time.Now().Add(max(cost*pauseFactor, sweepPauseMin))
}

// isChanged reports whether the state outside its Maps may have changed since the last sweep.
func (g *Guard) isChanged() bool {
	return !g.shape.isFlat || !reflect.ValueOf(g.state).Elem().Equal(g.sweeps.swept)
}

func (g *Guard) recordSwept() {
	if g.sweeps.isForced = false; g.shape.isFlat {
		state := reflect.ValueOf(g.state).Elem()
		g.sweeps.swept = reflect.New(state.Type()).Elem()
		g.sweeps.swept.Set(state)
	}
}
