package ordered

import (
	"cmp"
	"reflect"
	"slices"

	"example.com/raftactor/internal/value/codec"
)

// A view is a frozen copy of a tree.
type view[K cmp.Ordered, V any] struct {
	frozen *Tree[K, V]
	// save is nil if writers get clones of the values.
	save func(key, value reflect.Value)
}

// Freeze implements [codec.Collection]. It is a write, as far as the owner's lock is concerned.
func (t *Tree[K, V]) Freeze(
	save func(key, value reflect.Value),
) (frozen codec.Collection, release func()) {
	v := &view[K, V]{frozen: t.shallowCopy(), save: save}
	t.owned = map[K]struct{}{}
	t.changeViews(func(views []*view[K, V]) []*view[K, V] { return append(views, v) })
	return v.frozen, func() {
		t.changeViews(func(views []*view[K, V]) []*view[K, V] {
			return slices.DeleteFunc(views, func(other *view[K, V]) bool { return other == v })
		})
	}
}

// changeViews replaces the views by what change makes of a copy.
func (t *Tree[K, V]) changeViews(change func([]*view[K, V]) []*view[K, V]) {
	t.mu.Lock()
	defer t.mu.Unlock()
	var views []*view[K, V]
	if old := t.views.Load(); old != nil {
		views = slices.Clone(*old)
	}
	if views = change(views); len(views) == 0 {
		t.views.Store(nil)
	} else {
		t.views.Store(&views)
	}
}

// takeFromViews returns the value of a key as one that no view reads.
func (t *Tree[K, V]) takeFromViews(key K, value V) V {
	views := t.views.Load()
	if views == nil {
		return value
	}
	if (*views)[0].save == nil { // the type of the values decides that, so all views are alike
		value = codec.Clone(value)
		t.Set(key, value)
		return value
	}
	for _, v := range *views {
		if found, ok := v.frozen.items.Get(key); ok {
			v.save(reflect.ValueOf(new(key)).Elem(), reflect.ValueOf(&found.value).Elem())
		}
	}
	t.owned[key] = struct{}{}
	return value
}

// Copy implements [codec.Collection].
func (t *Tree[K, V]) Copy() codec.Collection { return t.shallowCopy() }

// shallowCopy returns a tree that shares the nodes until one of the two writes to them.
func (t *Tree[K, V]) shallowCopy() *Tree[K, V] {
	t.mu.Lock()
	defer t.mu.Unlock()
	return &Tree[K, V]{items: *t.items.Copy(), changes: t.changes, hasReferences: t.hasReferences}
}
