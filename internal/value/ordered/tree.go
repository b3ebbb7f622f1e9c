package ordered

import (
	"cmp"
	"reflect"
	"sync"
	"sync/atomic"

	"example.com/raftactor/internal/platform/btree"
	"example.com/raftactor/internal/value/codec/clone"
)

// A Tree is an ordered map. The zero value is empty, and so is a nil Tree for all reads.
type Tree[K cmp.Ordered, V any] struct {
	items btree.Map[K, V]
	// changes counts the writes, so that an iteration notices when its body changes the tree.
	changes uint64
	// hasReferences is true if a copy of a V can share memory with the original. The first write
	// sets it.
	hasReferences bool

	// access is shared by all trees of a member's state. It is nil for a tree outside a member's
	// state.
	access *Access
	// watched contains the key ranges that readers depend on, so that a write can notify them.
	watched spans[K]

	// touched contains the keys whose values a writer has got or set (touched.go). If it is nil,
	// that may be any key.
	touched map[K]struct{}

	// views lists the frozen copies that have not been released, or is nil. The slice is replaced, and
	// never modified. owned contains the keys whose values a writer may change in place, because no
	// view reads their memory any more.
	views atomic.Pointer[[]*view[K, V]]
	owned map[K]struct{}
	// mu guards the replacement of views, and the copying of items, which concurrent readers may
	// do.
	mu sync.Mutex
}

// Len returns the number of keys.
func (t *Tree[K, V]) Len() int {
	if t == nil {
		return 0
	}
	t.Observe()
	return t.items.Len()
}

// Get returns the value of a key.
func (t *Tree[K, V]) Get(key K) (value V, ok bool) {
	if t == nil || isNaN(key) {
		return value, false
	}
	t.recordRead(span[K]{at(key), at(key)})
	value, ok = t.items.Get(key)
	if ok && t.mayChangeInPlace() {
		value = t.lend(key, value)
	}
	return value, ok
}

// Set sets the value of a key.
func (t *Tree[K, V]) Set(key K, value V) {
	if isNaN(key) {
		panic("raftactor: NaN as a key of a Map")
	}
	if t.changes == 0 {
		t.hasReferences = clone.HasReferences[V]()
	}
	t.items.Set(key, value)
	t.touch(key)
	if t.isShared() {
		t.owned[key] = struct{}{}
	} else {
		t.owned = nil
	}
	t.recordWrite(key)
}

// Delete removes a key.
func (t *Tree[K, V]) Delete(key K) {
	if t == nil || isNaN(key) {
		return
	}
	if _, ok := t.items.Delete(key); ok {
		t.recordWrite(key)
	}
}

// Ascend yields the entries in the order of their keys, from the first key that is not below from,
// if that is not nil. yield may change the tree: the loop continues with the next greater key.
func (t *Tree[K, V]) Ascend(from *K, yield func(K, V) bool) { t.walk(from, up, yield) }

// Descend is [Tree.Ascend] in the opposite direction.
func (t *Tree[K, V]) Descend(from *K, yield func(K, V) bool) { t.walk(from, down, yield) }

// These are the directions of a walk. Each equals bound.infinity at the end towards which the walk
// moves.
const up, down int8 = +1, -1

func (t *Tree[K, V]) walk(from *K, direction int8, yield func(K, V) bool) {
	if t == nil {
		return
	}
	start, end := bound[K]{infinity: -direction}, bound[K]{infinity: direction}
	if from != nil {
		start = at(*from)
	}
	defer func() { t.recordRead(between(start, end)) }()
	last, isResumed := start, false
	for isChanged := true; isChanged; isResumed = true {
		changes := t.changes
		isChanged = false
		t.visitFrom(last, direction, func(key K, found V) bool {
			if isResumed && key == last.key {
				return true
			}
			if t.mayChangeInPlace() {
				found = t.lend(key, found)
			}
			if last = at(key); !yield(key, found) {
				end = last
				return false
			}
			isChanged = t.changes != changes
			return !isChanged
		})
	}
}

func (t *Tree[K, V]) visitFrom(start bound[K], direction int8, visit func(K, V) bool) {
	var from *K
	if start.infinity == 0 {
		from = &start.key
	}
	if direction == up {
		t.items.Ascend(from, visit)
	} else {
		t.items.Descend(from, visit)
	}
}

// mayChangeInPlace reports whether the caller may change the tree through a value that it gets, as
// with a Go map.
func (t *Tree[K, V]) mayChangeInPlace() bool { return t.hasReferences && t.access.mayWrite() }

// lend prepares a value for a caller that may change it in place. It notifies the key's watchers,
// and makes sure that no view is still reading the value.
func (t *Tree[K, V]) lend(key K, value V) V {
	if _, isOwned := t.owned[key]; !isOwned {
		value = t.takeFromViews(key, value)
	}
	t.touch(key)
	t.watched.notify(key)
	return value
}

// isNaN reports whether a key is NaN. NaN has no place in the order of the keys.
func isNaN[K cmp.Ordered](key K) bool { return key != key }

// isShared reports whether a view may read memory that the values refer to.
func (t *Tree[K, V]) isShared() bool { return t.hasReferences && t.views.Load() != nil }

func (t *Tree[K, V]) recordWrite(key K) {
	t.changes++
	t.watched.notify(key)
}

func (t *Tree[K, V]) recordRead(keys span[K]) {
	if t.access != nil && t.access.reader != nil {
		t.watched.add(keys, t.access.reader)
	}
}

// Attach makes the tree a part of a state.
func (t *Tree[K, V]) Attach(a *Access) {
	if t != nil {
		t.access = a
	}
}

// Types implements [schema.Collection].
func (*Tree[K, V]) Types() (key, value reflect.Type) {
	return reflect.TypeFor[K](), reflect.TypeFor[V]()
}

// IsEmpty implements [schema.Collection].
func (t *Tree[K, V]) IsEmpty() bool { return t.items.Len() == 0 }

// Observe implements [schema.Collection].
func (t *Tree[K, V]) Observe() { t.recordRead(everything[K]()) }

// Entries implements [schema.Collection].
func (t *Tree[K, V]) Entries(yield func(key, value reflect.Value) bool) {
	t.items.Ascend(nil, reflected[K, V](yield))
}

// reflected returns a function that passes its arguments to yield, as addressable values.
func reflected[K cmp.Ordered, V any](yield func(key, value reflect.Value) bool) func(K, V) bool {
	var entry struct {
		Key   K
		Value V
	}
	fields := reflect.ValueOf(&entry).Elem()
	key, value := fields.Field(0), fields.Field(1)
	return func(k K, found V) bool {
		entry.Key, entry.Value = k, found
		return yield(key, value)
	}
}

// Insert implements [schema.Collection].
func (t *Tree[K, V]) Insert(key, value reflect.Value) {
	k, _ := reflect.TypeAssert[K](key)
	v, _ := reflect.TypeAssert[V](value)
	t.Set(k, v)
}
