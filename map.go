package raftactor

import (
	"cmp"
	"encoding/json"
	"fmt"
	"iter"
	"maps"

	"example.com/raftactor/internal/value/codec/schema"
	"example.com/raftactor/internal/value/ordered"
)

// A Map is an ordered map for large states. It is copy-on-write, so commands continue while a
// snapshot reads it. A watcher of a [Query] wakes only for the keys that it has read.
//
// The zero value is empty and ready to use. After the first Set, copies of a Map share their
// entries, like copies of a Go map. If you copy a zero Map, for example out of a Go map, and call
// Set on the copy, assign the copy back.
//
// A Map has the same encoding as a map[K]V. You can change one into the other in a group that has
// data. For a UUID as the key, use its String, which has the same order and the same encoding.
//
// # Rules for entries
//
// The apply function may change an entry in place, for example through a pointer. While a snapshot
// is being written, the Map first copies the entry, or has the snapshot encode it. So keep each
// entry small.
//
// Refer to entries by their keys. If an entry shares a pointer, a map or a slice with a second
// place, such as an index or another entry, snapshots preserve the sharing, but commands wait while
// that entry is encoded. To find such sharing, a snapshot first visits the entries that commands
// have used since the last one, if they can contain one of these. Commands wait for that, too.
// Slices that thousands of entries share count as constants, and are restored as copies.
//
// Commands wait for the whole Map if many entries share something, if the state's type suggests
// sharing, or if a field with the tag raftactor:"cache" can point into the entries. [Open] logs a
// warning in the last two cases.
//
// A Map may be anywhere in the state. Watchers track single keys only if the Map is a field of the
// state, or of a nested struct with no pointer in between.
type Map[K cmp.Ordered, V any] struct{ slot[K, V] }

type slot[K cmp.Ordered, V any] = schema.Slot[ordered.Tree[K, V], *ordered.Tree[K, V]]

// Get returns the value of a key, and reports whether the key exists.
func (m Map[K, V]) Get(key K) (value V, ok bool) { return m.tree().Get(key) }

// Set sets the value of a key. It panics if the key is NaN.
func (m *Map[K, V]) Set(key K, value V) {
	m.allocate()
	m.tree().Set(key, value)
}

func (m *Map[K, V]) allocate() {
	if m.tree() == nil {
		*schema.In(&m.slot) = new(ordered.Tree[K, V])
	}
}

func (m Map[K, V]) tree() *ordered.Tree[K, V] { return *schema.In(&m.slot) }

// Delete removes a key, if it exists.
func (m Map[K, V]) Delete(key K) { m.tree().Delete(key) }

// Len returns the number of keys.
func (m Map[K, V]) Len() int { return m.tree().Len() }

// All yields the entries in the order of their keys. The loop may change the map, and then
// continues with the next greater key.
func (m Map[K, V]) All() iter.Seq2[K, V] {
	return func(yield func(K, V) bool) { m.tree().Ascend(nil, yield) }
}

// From is like [Map.All], but begins with the first key that is not below first. To list the keys
// with a prefix, begin at the prefix, and leave the loop at the first key without it.
func (m Map[K, V]) From(first K) iter.Seq2[K, V] {
	return func(yield func(K, V) bool) { m.tree().Ascend(&first, yield) }
}

// Backward yields the entries from the greatest key to the smallest. The loop may change the map,
// and then continues with the next smaller key.
func (m Map[K, V]) Backward() iter.Seq2[K, V] {
	return func(yield func(K, V) bool) { m.tree().Descend(nil, yield) }
}

// BackwardFrom is like [Map.Backward], but begins with the greatest key that is not above first.
func (m Map[K, V]) BackwardFrom(first K) iter.Seq2[K, V] {
	return func(yield func(K, V) bool) { m.tree().Descend(&first, yield) }
}

// String formats the map as package fmt formats a Go map.
func (m Map[K, V]) String() string { return fmt.Sprint(maps.Collect(m.All())) }

// MarshalJSON encodes the map as package json encodes a Go map.
func (m Map[K, V]) MarshalJSON() ([]byte, error) { return json.Marshal(maps.Collect(m.All())) }

// UnmarshalJSON adds the entries of an object.
func (m *Map[K, V]) UnmarshalJSON(data []byte) error {
	var entries map[K]V
	if err := json.Unmarshal(data, &entries); err != nil {
		return err
	}
	if entries != nil {
		m.allocate()
	}
	for key, value := range entries {
		m.Set(key, value)
	}
	return nil
}
