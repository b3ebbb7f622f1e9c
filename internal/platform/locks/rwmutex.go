package locks

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
)

// An RWMutex is held by one writer or by any number of readers. Waiters acquire it in FIFO order,
// so neither readers nor writers starve. The zero value is unlocked.
//
// sync.RWMutex cannot guard a value's state. A call of Read must give up when its context ends,
// even if an apply function hangs, and a user's test in fake time must keep advancing while an
// apply function sleeps.
//
// As with sync.Mutex, a new writer may take the lock while a waiting writer is being woken. If the
// lock were handed to a goroutine that is not running yet, all other goroutines would queue up
// behind it. A writer that was woken but lost the race is handed the lock directly the next time.
type RWMutex struct {
	// Readers that meet no writer use only these two fields. A reader counts itself before it looks
	// at isBusy, and a writer sets isBusy before it looks at the count, so that one of them sees
	// the other.
	readers atomic.Int64
	isBusy  atomic.Bool // a writer holds the lock, or a caller waits; written with mu

	mu sync.Mutex
	// Guarded by mu.

	hasWriter bool
	waiters   []*waiter
}

type waiter struct {
	isWriter bool
	// mayBePassed reports that a new writer may overtake this waiter. The waiter is then only woken
	// when its turn has come, and takes the lock itself. Guarded by RWMutex.mu.
	mayBePassed bool
	// turn gets a value when the waiter may take the lock, and is closed when the waiter holds the
	// lock.
	turn chan struct{}
}

// Lock locks the mutex for writing.
func (m *RWMutex) Lock() { m.lock(true) }

func (m *RWMutex) lock(mayBePassed bool) {
	_ = m.await(context.Background(), m.request(true, mayBePassed))
}

// LockWithin is like Lock, but waits only until ctx is done. Then it returns the error of ctx, and
// the caller holds nothing.
func (m *RWMutex) LockWithin(ctx context.Context) error {
	return m.await(ctx, m.request(true, true))
}

// await waits until a waiter holds the lock, or until ctx is done. A nil waiter already holds the
// lock.
func (m *RWMutex) await(ctx context.Context, w *waiter) error {
	for w != nil {
		select {
		case _, isWoken := <-w.turn:
			if !isWoken {
				return nil
			}
			m.mu.Lock()
			w.mayBePassed = false
			m.admitWaiters()
			m.mu.Unlock()
		case <-ctx.Done():
			return m.giveUp(ctx, w)
		}
	}
	return nil
}

// Unlock ends a Lock.
func (m *RWMutex) Unlock() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.hasWriter = false
	m.admitWaiters()
}

// RLock locks the mutex for reading.
func (m *RWMutex) RLock() {
	if w := m.requestToRead(); w != nil {
		<-w.turn
	}
}

// RLockWithin is like RLock, but waits only until ctx is done. Then it returns the error of ctx,
// and the caller holds nothing.
func (m *RWMutex) RLockWithin(ctx context.Context) error {
	return m.await(ctx, m.requestToRead())
}

// TryRLock locks the mutex for reading and returns true, unless a writer holds it or a caller
// waits.
func (m *RWMutex) TryRLock() bool {
	m.readers.Add(1)
	if !m.isBusy.Load() {
		return true
	}
	m.RUnlock()
	return false
}

func (m *RWMutex) giveUp(ctx context.Context, w *waiter) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	k := slices.Index(m.waiters, w)
	if k < 0 { // w has got the lock meanwhile
		return nil
	}
	m.waiters = slices.Delete(m.waiters, k, k+1)
	m.admitWaiters()
	return ctx.Err()
}

// RUnlock ends an RLock.
func (m *RWMutex) RUnlock() {
	if m.readers.Add(-1) > 0 || !m.isBusy.Load() {
		return
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.admitWaiters()
}

// requestToRead takes a read lock and returns nil, or else returns the waiter that it has queued.
// It locks mu only if a writer holds the lock or callers are waiting.
func (m *RWMutex) requestToRead() *waiter {
	if m.TryRLock() {
		return nil
	}
	return m.request(false, false)
}

// request takes the lock and returns nil, or else returns the waiter that it has queued.
func (m *RWMutex) request(isWriter, mayBePassed bool) *waiter {
	m.mu.Lock()
	defer m.mu.Unlock()
	if isWriter {
		m.isBusy.Store(true)
	}
	if (isWriter || len(m.waiters) == 0) && m.take(isWriter) {
		return nil
	}
	w := &waiter{isWriter, mayBePassed, make(chan struct{}, 1)}
	m.waiters = append(m.waiters, w)
	return w
}

// take adds a holder if the current holders allow that, and reports whether it has.
func (m *RWMutex) take(isWriter bool) bool {
	switch {
	case m.hasWriter, isWriter && m.readers.Load() > 0:
		return false
	case isWriter:
		m.hasWriter = true
	default:
		m.readers.Add(1)
	}
	return true
}

// admitWaiters hands the lock to the first waiters, or wakes the first one.
func (m *RWMutex) admitWaiters() {
	for ; len(m.waiters) > 0; m.waiters = m.waiters[1:] {
		w := m.waiters[0]
		if w.mayBePassed {
			if !m.hasWriter && m.readers.Load() == 0 && len(w.turn) == 0 {
				w.turn <- struct{}{}
			}
			return
		}
		if !m.take(w.isWriter) {
			return
		}
		close(w.turn)
	}
	m.isBusy.Store(m.hasWriter)
}
