package locks

import "sync"

// A Mutex is a lock with one holder. Waiters acquire it in FIFO order. The zero value is unlocked.
type Mutex struct{ rw RWMutex }

// Lock waits until the mutex is unlocked, and locks it.
func (m *Mutex) Lock() { m.rw.lock(false) }

// Unlock unlocks the mutex.
func (m *Mutex) Unlock() { m.rw.Unlock() }

// OnceValues is sync.OnceValues for a function that may block.
func OnceValues[T any](f func() (T, error)) func() (T, error) {
	var mu Mutex
	once := sync.OnceValues(f)
	return func() (T, error) {
		mu.Lock()
		defer mu.Unlock()
		return once()
	}
}
