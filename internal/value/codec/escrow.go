package codec

import (
	"reflect"
	"sync"
)

// An escrow lets a frozen collection share values with the running state although they cannot be
// cloned. It has a lock for each key, and the encodings of the entries that apply has taken.
//
// A copy through the methods of the type would need no lock. But it would replace a running value
// by what those methods restore, at a moment that differs between members.
type escrow struct {
	mu       sync.Mutex
	unlocked sync.Cond
	// Both are by key, and guarded by mu.
	isLocked map[any]bool
	saved    map[any]*savedEntry
}

// A savedEntry is the encoding of a key and its value, or the reason why there is none.
type savedEntry struct {
	data     []byte
	nonZeros int
	err      error
}

func newEscrow() *escrow {
	s := &escrow{isLocked: map[any]bool{}, saved: map[any]*savedEntry{}}
	s.unlocked.L = &s.mu
	return s
}

// lock returns the saved entry of a key. If there is none, it locks the key, and returns nil.
func (s *escrow) lock(key reflect.Value) *savedEntry {
	k := key.Interface()
	s.mu.Lock()
	defer s.mu.Unlock()
	for s.isLocked[k] {
		s.unlocked.Wait()
	}
	saved := s.saved[k]
	if saved == nil {
		s.isLocked[k] = true
	}
	return saved
}

// unlock unlocks a key, and records its entry unless that is nil.
func (s *escrow) unlock(key reflect.Value, saved *savedEntry) {
	k := key.Interface()
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.isLocked, k)
	if saved != nil {
		s.saved[k] = saved
	}
	s.unlocked.Broadcast()
}
