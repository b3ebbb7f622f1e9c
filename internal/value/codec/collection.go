package codec

import "reflect"

// A Collection is an ordered map. It is encoded as a Go map of the same types is, in its own order,
// so the two read each other's data. An empty one is an object, and also read from null.
//
// A frozen collection may have others among its values, and is read without the lock of the state.
// So IsEmpty and Entries use nothing but the entries: only Observe knows of watchers.
type Collection interface {
	// Types returns the types of keys and values. It works on a nil pointer.
	Types() (key, value reflect.Type)
	IsEmpty() bool
	// Observe makes the watcher that is reading the state, if any, depend on all keys.
	Observe()
	// Entries yields in ascending order. Both are addressable, and valid only during the call.
	Entries(yield func(key, value reflect.Value) bool)
	// Insert makes a plain copy of both. The caller gives up the memory that they refer to.
	Insert(key, value reflect.Value)
	// Freeze takes constant time. frozen never changes, and is safe for concurrent reads. Until the
	// release, a writer gets a [Clone] of a value that frozen has, too. If save is not nil, it gets
	// the value itself, after save has got the entry of frozen. It must not be read from then on.
	Freeze(save func(key, value reflect.Value)) (frozen Collection, release func())
	// Copy returns another collection with plain copies of the values.
	Copy() Collection
}

// A Slot holds a Collection. The codec treats a struct whose only field is an embedded Slot as that
// Collection, and ignores its methods. It has no exported field or method, which that struct would
// have, too.
type Slot[T any, P interface {
	*T
	Collection
}] struct{ held P }

// In returns the place of a Slot's Collection, which is nil or empty if there are no entries.
func In[T any, P interface {
	*T
	Collection
}](s *Slot[T, P]) *P {
	return &s.held
}

// A slot is a pointer to a Slot of any type.
type slot interface {
	types() (key, value reflect.Type)
	// filled returns the Collection, or nil if it has no entries.
	filled() Collection
	// observe calls Observe of the Collection, if there is one.
	observe()
	// created returns the Collection, which it allocates if necessary.
	created() Collection
	// address identifies the Collection. It is 0 for the zero value.
	address() uintptr
	// detach replaces the Collection by a copy.
	detach()
}

func (*Slot[T, P]) types() (key, value reflect.Type) { return P(nil).Types() }

func (s *Slot[T, P]) filled() Collection {
	if s.held == nil || s.held.IsEmpty() {
		return nil
	}
	return s.held
}

func (s *Slot[T, P]) observe() {
	if s.held != nil {
		s.held.Observe()
	}
}

func (s *Slot[T, P]) created() Collection {
	if s.held == nil {
		s.held = new(T)
	}
	return s.held
}

func (s *Slot[T, P]) address() uintptr { return reflect.ValueOf(s.held).Pointer() }

func (s *Slot[T, P]) detach() {
	if s.held != nil {
		s.held = s.held.Copy().(P)
	}
}

// hasSlot reports whether a type is a Slot, or embeds one at any depth.
func hasSlot(t reflect.Type) bool {
	return t.Kind() == reflect.Struct && reflect.PointerTo(t).Implements(reflect.TypeFor[slot]())
}

// isCollection reports whether the only field of a type is an embedded Slot.
func isCollection(t reflect.Type) bool {
	if !hasSlot(t) || t.NumField() != 1 {
		return false
	}
	inner := t.Field(0).Type
	return hasSlot(inner) && inner.NumField() == 1 && !inner.Field(0).Anonymous
}

// hasCollection reports whether a value of a type may contain a Collection.
func hasCollection(t reflect.Type, seen map[reflect.Type]bool) bool {
	if seen[t] || hasSlot(t) {
		return !seen[t]
	}
	switch seen[t] = true; t.Kind() {
	case reflect.Pointer, reflect.Slice, reflect.Array, reflect.Map:
		return hasCollection(t.Elem(), seen)
	case reflect.Struct:
		for f := range t.Fields() {
			if hasCollection(f.Type, seen) {
				return true
			}
		}
	}
	return false
}

func slotOf(v reflect.Value) slot { return v.Addr().Interface().(slot) }
