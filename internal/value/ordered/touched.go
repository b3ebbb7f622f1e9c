package ordered

import (
	"maps"
	"reflect"
	"slices"
)

// Before a snapshot, commands wait while the codec looks for entries that share a pointer. A tree
// records the keys that its writer has touched, so that this wait depends on the recent commands,
// and not on the size of the tree.

// touchedShare is the divisor of the tree's size up to which a tree records touched keys. Beyond
// that, visiting all entries costs little more, and needs no memory.
const touchedShare = 4

func (t *Tree[K, V]) touch(key K) {
	if t.touched == nil {
		return
	}
	if t.touched[key] = struct{}{}; len(t.touched) > t.items.Len()/touchedShare {
		t.touched = nil
	}
}

// Touched is like Entries, but may omit the entries that no writer has got or set since the last
// call of ResetTouched.
func (t *Tree[K, V]) Touched(yield func(key, value reflect.Value) bool) {
	if t.touched == nil {
		t.Entries(yield)
		return
	}
	visit := reflected[K, V](yield)
	for _, key := range slices.Sorted(maps.Keys(t.touched)) {
		if value, ok := t.items.Get(key); ok && !visit(key, value) {
			return
		}
	}
}

// Touch marks an entry as touched. The caller must hold the owner's write lock.
func (t *Tree[K, V]) Touch(key reflect.Value) { t.touch(key.Interface().(K)) }

// ResetTouched marks all entries as untouched. The tree must be attached, and the caller must hold
// the owner's write lock.
func (t *Tree[K, V]) ResetTouched() {
	if t.hasReferences {
		t.touched = map[K]struct{}{}
	}
}
