package foreign

import (
	"container/list"
	"encoding/json"
)

// An Ordered is a map that keeps the order of insertion. It refers to each entry twice.
type Ordered[K comparable, V any] struct {
	byKey map[K]*entry[K, V]
	order list.List
}

type entry[K, V any] struct {
	Key   K
	Value V
}

// With adds an entry, and returns o.
func (o *Ordered[K, V]) With(key K, value V) *Ordered[K, V] {
	if o.byKey == nil {
		o.byKey = map[K]*entry[K, V]{}
	}
	o.byKey[key] = &entry[K, V]{key, value}
	o.order.PushBack(o.byKey[key])
	return o
}

// MarshalJSON implements [json.Marshaler].
func (o *Ordered[K, V]) MarshalJSON() ([]byte, error) {
	var all []any
	for e := o.order.Front(); e != nil; e = e.Next() {
		all = append(all, e.Value)
	}
	return json.Marshal(all)
}

// UnmarshalJSON implements [json.Unmarshaler].
func (o *Ordered[K, V]) UnmarshalJSON(data []byte) error {
	var all []entry[K, V]
	err := json.Unmarshal(data, &all)
	for _, e := range all {
		o.With(e.Key, e.Value)
	}
	return err
}

// A Stack leaves its removed elements in memory.
type Stack[T any] struct {
	slots []T
	size  int
}

// StackOf returns a stack with some elements.
func StackOf[T any](all ...T) *Stack[T] { return &Stack[T]{all, len(all)} }

// Popped removes the last element, and returns s.
func (s *Stack[T]) Popped() *Stack[T] {
	s.size--
	return s
}

// MarshalJSON implements [json.Marshaler].
func (s *Stack[T]) MarshalJSON() ([]byte, error) { return json.Marshal(s.slots[:s.size]) }

// UnmarshalJSON implements [json.Unmarshaler]. It leaves room for a further element.
func (s *Stack[T]) UnmarshalJSON(data []byte) error {
	err := json.Unmarshal(data, &s.slots)
	s.slots, s.size = append(s.slots, *new(T)), len(s.slots)
	return err
}

// An ID identifies a T, and contains none.
type ID[T any] struct {
	_    [0]*T
	text []byte
}

// MarshalText implements [encoding.TextMarshaler].
func (id ID[T]) MarshalText() ([]byte, error) { return id.text, nil }

// UnmarshalText implements [encoding.TextUnmarshaler].
func (id *ID[T]) UnmarshalText(text []byte) error {
	id.text = append([]byte(nil), text...)
	return nil
}
