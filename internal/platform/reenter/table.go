package reenter

import "sync"

// A Table maps instances to values. The zero value is empty. It is safe for concurrent use.
type Table[T any] struct{ values sync.Map }

// Get returns the value of an instance, or nil.
func (t *Table[T]) Get(i *Instance) *T {
	found, _ := t.values.Load(i)
	value, _ := found.(*T)
	return value
}

// Set sets the value of an instance. remove removes it, unless another value has replaced it.
func (t *Table[T]) Set(i *Instance, value *T) (remove func()) {
	t.values.Store(i, value)
	return func() { t.values.CompareAndDelete(i, value) }
}
