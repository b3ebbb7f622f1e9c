package schema

import "reflect"

// A Collection is an ordered map: the storage of a raftactor.Map. It is encoded like a Go map of
// the same types, but in its own order, so each can decode the other's data. An empty Collection is
// encoded as an empty object, and also decodes from null.
//
// A snapshot reads the values of a frozen collection (see Freeze) without the state's lock, and
// these values may contain further collections. IsEmpty and Entries must therefore access only the
// entries. Only Observe may access the watchers, which wait for changes of the state.
type Collection interface {
	// Types returns the types of keys and values. It works on a nil pointer.
	Types() (key, value reflect.Type)
	IsEmpty() bool
	// Observe records that the watcher that is now reading the state, if any, has read all keys. A
	// change of any key then wakes that watcher.
	Observe()
	// Entries yields the entries in ascending order. The key and the value are addressable, and
	// valid only during the call of yield.
	Entries(yield func(key, value reflect.Value) bool)
	// Insert stores shallow copies of the key and the value. The caller must no longer use the
	// memory that they refer to.
	Insert(key, value reflect.Value)
	// Freeze returns an immutable copy-on-write view in constant time. frozen has the type of the
	// collection, and is safe for concurrent reads.
	//
	// A writer may modify a value in place after getting it from the collection. Until release is
	// called, the collection therefore protects each value that it shares with frozen. If save is nil,
	// the writer gets a [clone.Of] of the value. Otherwise the collection first passes the entry to
	// save, and the writer gets the original, which must then no longer be read through frozen.
	Freeze(save func(key, value reflect.Value)) (frozen Collection, release func())
	// Copy returns a new collection with shallow copies of the values.
	Copy() Collection
}

// A TouchTracker is a Collection that knows which of its values a writer has got or set.
type TouchTracker interface {
	Collection
	// Touched is Entries, but may omit the entries that no writer has touched since the last call
	// of ResetTouched.
	Touched(yield func(key, value reflect.Value) bool)
	// ResetTouched marks all entries as untouched. It needs exclusive access.
	ResetTouched()
	// Touch marks an entry as touched. It needs exclusive access.
	Touch(key reflect.Value)
	// Own lets writers get the original value of an entry until the next call of Freeze. No view may
	// read that value any more. It needs exclusive access.
	Own(key reflect.Value)
}

// A Slot holds a Collection. The codec treats a struct whose only field is an embedded Slot as that
// Collection, and ignores the struct's methods. Slot has no exported fields or methods, because the
// embedding struct would inherit them.
type Slot[T any, P interface {
	*T
	Collection
}] struct{ held P }

// In returns a pointer to the Slot's Collection. The Collection is nil or empty if there are no
// entries.
func In[T any, P interface {
	*T
	Collection
}](s *Slot[T, P]) *P {
	return &s.held
}

// A slot is a pointer to a Slot of any type. A [holder] describes its methods.
type slot interface {
	types() (key, value reflect.Type)
	filled() Collection
	observe()
	created() Collection
	address() uintptr
	detach()
	replace(Collection)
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

func (s *Slot[T, P]) replace(c Collection) { s.held = c.(P) }

// hasSlot reports whether a type is a Slot, or embeds one at any depth.
func hasSlot(t reflect.Type) bool {
	return t.Kind() == reflect.Struct && reflect.PointerTo(t).Implements(reflect.TypeFor[slot]())
}

// IsCollection reports whether the only field of a type is an embedded Slot.
func IsCollection(t reflect.Type) bool {
	if !hasSlot(t) || t.NumField() != 1 {
		return false
	}
	inner := t.Field(0).Type
	return hasSlot(inner) && inner.NumField() == 1 && !inner.Field(0).Anonymous
}

// A Holder gives access to a Slot of any type.
type Holder struct{ slot slot }

// SlotOf returns the holder of a value for which IsCollection is true.
func SlotOf(v reflect.Value) Holder { return Holder{v.Addr().Interface().(slot)} }

// Types returns the types of keys and values.
func (h Holder) Types() (key, value reflect.Type) { return h.slot.types() }

// Filled returns the Collection, or nil if it has no entries.
func (h Holder) Filled() Collection { return h.slot.filled() }

// Observe calls Observe of the Collection, if there is one.
func (h Holder) Observe() { h.slot.observe() }

// Created returns the Collection, which it allocates if necessary.
func (h Holder) Created() Collection { return h.slot.created() }

// Address identifies the Collection. It is 0 for the zero value.
func (h Holder) Address() uintptr { return h.slot.address() }

// Detach replaces the Collection by a copy.
func (h Holder) Detach() { h.slot.detach() }

// Replace replaces the Collection by one of the same type.
func (h Holder) Replace(c Collection) { h.slot.replace(c) }
