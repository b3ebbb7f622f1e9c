package locks

import "sync"

// Keyed has a mutex for each key, and needs memory only for the keys in use. The zero value is
// ready.
type Keyed struct {
	mu    sync.Mutex
	inUse map[string]*countedMutex // guarded by mu
}

type countedMutex struct {
	Mutex
	users int // guarded by the mu of Keyed
}

// Lock locks the mutex of a key, and returns the function that unlocks it.
func (k *Keyed) Lock(key string) (unlock func()) {
	k.mu.Lock()
	if k.inUse == nil {
		k.inUse = map[string]*countedMutex{}
	}
	m := k.inUse[key]
	if m == nil {
		m = new(countedMutex)
		k.inUse[key] = m
	}
	m.users++
	k.mu.Unlock()
	m.Lock()
	return func() {
		m.Unlock()
		k.mu.Lock()
		defer k.mu.Unlock()
		if m.users--; m.users == 0 {
			delete(k.inUse, key)
		}
	}
}
