package ordered

import (
	"cmp"
	"reflect"
	"slices"

	"example.com/raftactor/internal/value/codec/clone"
	"example.com/raftactor/internal/value/codec/schema"
)

// A view is a frozen copy of a tree.
type view[K cmp.Ordered, V any] struct {
	frozen *Tree[K, V]
	// save encodes an entry for the view before a writer changes it. If it is nil, writers get
	// clones of the values instead.
	save func(key, value reflect.Value)
}

// Freeze implements [schema.Collection]. The caller must hold the owner's write lock.
func (t *Tree[K, V]) Freeze(
	save func(key, value reflect.Value),
) (frozen schema.Collection, release func()) {
	v := &view[K, V]{frozen: t.shallowCopy(), save: save}
	t.owned = map[K]struct{}{}
	t.changeViews(func(views []*view[K, V]) []*view[K, V] { return append(views, v) })
	return v.frozen, func() {
		t.changeViews(func(views []*view[K, V]) []*view[K, V] {
			return slices.DeleteFunc(views, func(other *view[K, V]) bool { return other == v })
		})
	}
}

// Own lets writers get the original value of an entry, which no view may read any more, until the
// next call of Freeze. The caller must have frozen the tree, and still hold the owner's write lock.
func (t *Tree[K, V]) Own(key reflect.Value) { t.owned[key.Interface().(K)] = struct{}{} }

// changeViews replaces the list of views with the result of change, which gets a copy of the list.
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

// takeFromViews returns a key's value in a form that a writer may change. It either clones the
// value, or has each view save the entry first.
func (t *Tree[K, V]) takeFromViews(key K, value V) V {
	views := t.views.Load()
	if views == nil {
		return value
	}
	if (*views)[0].save == nil { // either all views have a save function, or none
		value = clone.Of(value)
		t.Set(key, value)
		return value
	}
	for _, v := range *views {
		if found, ok := v.frozen.items.Get(key); ok {
			v.save(reflect.ValueOf(new(key)).Elem(), reflect.ValueOf(&found).Elem())
		}
	}
	t.owned[key] = struct{}{}
	return value
}

// Copy implements [schema.Collection].
func (t *Tree[K, V]) Copy() schema.Collection { return t.shallowCopy() }

// shallowCopy returns a tree that shares the nodes until one of the two writes to them.
func (t *Tree[K, V]) shallowCopy() *Tree[K, V] {
	t.mu.Lock()
	defer t.mu.Unlock()
	return &Tree[K, V]{items: *t.items.Copy(), changes: t.changes, hasReferences: t.hasReferences}
}
