package locks

import "sync"

// A Mutex is a lock with one holder. The zero value is unlocked.
type Mutex struct {
	mu       sync.Mutex
	unlocked sync.Cond
	isLocked bool // guarded by mu
}

// Lock waits until the mutex is unlocked, and locks it.
func (m *Mutex) Lock() {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.unlocked.L == nil {
		m.unlocked.L = &m.mu
	}
	for m.isLocked {
		m.unlocked.Wait()
	}
	m.isLocked = true
}

// Unlock unlocks the mutex.
func (m *Mutex) Unlock() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.isLocked = false
	m.unlocked.Signal()
}

// OnceValues is sync.OnceValues for a function that waits.
func OnceValues[T any](f func() (T, error)) func() (T, error) {
	var mu Mutex
	once := sync.OnceValues(f)
	return func() (T, error) {
		mu.Lock()
		defer mu.Unlock()
		return once()
	}
}
