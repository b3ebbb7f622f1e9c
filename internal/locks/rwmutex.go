package locks

import (
	"context"
	"slices"
	"sync"
)

// An RWMutex is held by one writer or by any number of readers. Those that wait get it in the order
// of their calls, so neither kind starves. The zero value is unlocked.
type RWMutex struct {
	mu sync.Mutex
	// Guarded by mu.

	readers   int
	hasWriter bool
	waiters   []waiter
}

type waiter struct {
	isWriter bool
	// admitted is closed when the waiter holds the lock.
	admitted chan struct{}
}

// Lock locks the mutex for writing.
func (m *RWMutex) Lock() {
	if admitted := m.request(true); admitted != nil {
		<-admitted
	}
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
	if admitted := m.request(false); admitted != nil {
		<-admitted
	}
}

// RLockWithin is like RLock, but waits only until ctx is done. Then it returns the error of ctx,
// and the caller holds nothing.
func (m *RWMutex) RLockWithin(ctx context.Context) error {
	admitted := m.request(false)
	if admitted == nil {
		return nil
	}
	select {
	case <-admitted:
		return nil
	case <-ctx.Done():
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	k := slices.Index(m.waiters, waiter{admitted: admitted})
	if k < 0 { // it was admitted meanwhile
		return nil
	}
	m.waiters = slices.Delete(m.waiters, k, k+1)
	return ctx.Err()
}

// RUnlock ends an RLock.
func (m *RWMutex) RUnlock() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.readers--
	m.admitWaiters()
}

// request returns nil if the caller has got the lock, and otherwise the channel of its waiter.
func (m *RWMutex) request(isWriter bool) chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()
	if len(m.waiters) == 0 && m.take(isWriter) {
		return nil
	}
	w := waiter{isWriter, make(chan struct{})}
	m.waiters = append(m.waiters, w)
	return w.admitted
}

// take records a further holder, and reports whether the present ones allow that.
func (m *RWMutex) take(isWriter bool) bool {
	switch {
	case m.hasWriter, isWriter && m.readers > 0:
		return false
	case isWriter:
		m.hasWriter = true
	default:
		m.readers++
	}
	return true
}

func (m *RWMutex) admitWaiters() {
	for len(m.waiters) > 0 && m.take(m.waiters[0].isWriter) {
		close(m.waiters[0].admitted)
		m.waiters = m.waiters[1:]
	}
}
