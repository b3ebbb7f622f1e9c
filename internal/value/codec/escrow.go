package codec

import (
	"reflect"
	"sync"
)

// An escrow lets a snapshot read the values of a frozen collection that cannot be cloned, while the
// apply function keeps changing them. Before the apply function takes a value, the escrow saves its
// encoding for the snapshot. A lock for each key keeps the apply function and the snapshot from
// using a value at the same time.
//
// Copying the value by marshaling and unmarshaling it would need no lock. But that may change the
// value, and each member would do it at a different moment, so their states could diverge.
type escrow struct {
	mu       sync.Mutex
	unlocked sync.Cond
	// Both maps are indexed by the collection's keys, and guarded by mu.
	isLocked map[any]bool
	saved    map[any]*savedEntry
}

// A savedEntry is the encoding of a key and its value, or the error from encoding them.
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

// unlock unlocks a key, and records saved as its entry unless saved is nil.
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
