// Package btree is an ordered map that can be copied in constant time.
//
// A state lives for months, so the map must not keep a value that was replaced or deleted. Each
// node therefore has arrays of its own, and zeroes the elements that it no longer uses. The module
// github.com/tidwall/btree does not suit: the halves of a split node share one array there, which
// keeps the values of a half after that half has moved to a larger array.
package btree

import "cmp"

// A Map is a copy-on-write B-tree. The zero value is empty. A Map allows one writer or several
// readers. A key must not be NaN.
type Map[K cmp.Ordered, V any] struct {
	root  *node[K, V] // nil if the map is empty
	count int
	// owner marks the nodes that no other map shares.
	owner *owner
}

// An owner is an identity. It is not empty, because empty values may share an address.
type owner struct{ _ byte }

// Len returns the number of keys.
func (m *Map[K, V]) Len() int { return m.count }

// Copy returns a map that shares the nodes of m until one of the two writes to them. Copy may run
// beside readers, but not beside a writer or another Copy.
func (m *Map[K, V]) Copy() *Map[K, V] {
	m.owner = new(owner)
	return &Map[K, V]{root: m.root, count: m.count, owner: new(owner)}
}

// Get returns the value of a key.
func (m *Map[K, V]) Get(key K) (value V, ok bool) {
	for n := m.root; n != nil; {
		i, isFound := n.search(key)
		if isFound {
			return n.items[i].value, true
		}
		n = n.child(i)
	}
	return value, false
}

// Set sets the value of a key, and returns the former value, if there was one.
func (m *Map[K, V]) Set(key K, value V) (former V, ok bool) {
	if m.root == nil {
		m.root = &node[K, V]{owner: m.owner}
	}
	m.root = m.root.ownedBy(m.owner)
	if former, ok = m.root.set(item[K, V]{value, key}); !ok {
		m.count++
	}
	if m.root.isFull() {
		m.root = &node[K, V]{owner: m.owner, children: []*node[K, V]{m.root}}
		m.root.split(0)
	}
	return former, ok
}

// Delete removes a key, and returns its value, if there was one.
func (m *Map[K, V]) Delete(key K) (former V, ok bool) {
	if m.root == nil {
		return former, false
	}
	m.root = m.root.ownedBy(m.owner)
	if former, ok = m.root.delete(key); ok {
		m.count--
	}
	if len(m.root.items) == 0 {
		m.root = m.root.child(0)
	}
	return former, ok
}

// Ascend yields the entries in the order of their keys, from the first key that is not below from,
// if that is not nil. If yield changes the map, it must return false.
func (m *Map[K, V]) Ascend(from *K, yield func(K, V) bool) {
	if m.root != nil {
		m.root.ascend(from, yield)
	}
}

// Descend is [Map.Ascend] in the opposite direction.
func (m *Map[K, V]) Descend(from *K, yield func(K, V) bool) {
	if m.root != nil {
		m.root.descend(from, yield)
	}
}
