package clone

import (
	"reflect"
	"slices"
	"unsafe"

	"example.com/raftactor/internal/value/codec/internal/trail"
	"example.com/raftactor/internal/value/codec/schema"
)

// Commands wait while a snapshot or a hash captures the state. Copying a Go map or a slice takes a
// small part of the time for sorting and encoding it. A member therefore only copies its state, if
// the type allows that, and encodes the copy while commands continue.

// MapEntriesMin is the size from which a copy stores the entries of a Go map in slices.
// Filling a new map would take several times as long.
const MapEntriesMin = 64

// A State is an immutable deep copy of a state, for an encoder. Pointers, maps and slices are
// shared within it as in the state. Its collections are frozen views.
type State struct {
	schema.Typed
	// Maps contains the entries of the large Go maps. In value, each of these maps is an empty
	// stand-in, so only an encoder whose Maps is this table can read the copy.
	Maps Maps
	// HasShared is true if a pointer, a map, a collection or a slice of these occurs more than once.
	HasShared bool
	// Slices lists the shared slices of the copy, and isSharedSlice contains their originals.
	Slices        []trail.MemoryID
	isSharedSlice map[trail.MemoryID]bool
	// isTooDeep is true if the cloner has given up. Only the encoder limits the depth of a state,
	// so a copy of a long list could take gigabytes before the state is refused.
	isTooDeep bool

	found func(schema.Collection)
	Views Releases
}

// Maps finds the entries of a map by the address of its stand-in.
type Maps map[unsafe.Pointer]*MapEntries

// Releases contains the functions that release views of collections.
type Releases []func()

// Call releases all views.
func (all Releases) Call() {
	for _, release := range all {
		release()
	}
}

// NewState returns a copy of a state, or nil if its type or its depth allows none. shared lists
// the slices that occur more than once. found gets each collection before it is frozen. read, if
// not nil, gets the memory that was copied. The caller releases the copy's views.
func NewState(
	p *schema.Plan, v reflect.Value, shared []trail.MemoryID, found func(schema.Collection),
	read *Extents,
) *State {
	if !isCopyable(p) {
		return nil
	}
	copied := &State{
		Typed: schema.Typed{Plan: p, Value: schema.Addressable(v)}, Maps: Maps{}, found: found,
	}
	if len(shared) > 0 {
		copied.isSharedSlice = make(map[trail.MemoryID]bool, len(shared))
	}
	for _, id := range shared {
		copied.isSharedSlice[id] = true
	}
	read.add(v.Addr().UnsafePointer(), p.Type.Size(), false)
	c := cloner{state: copied, read: read}
	c.detach(layoutOf(p.Type), copied.Value, 1)
	copied.isSharedSlice = nil // it would keep the originals alive
	if copied.isTooDeep {
		copied.Views.Call()
		return nil
	}
	return copied
}

var copyables = schema.NewCache[bool]()

// isCopyable reports whether NewState accepts a type.
func isCopyable(p *schema.Plan) bool { return copyables.Of(p, allowsCopy) }

// allowsCopy reports whether a copy of a state is safe, and quicker than its encoding. A cloner
// copies no key of a map, and copies a message by encoding and decoding it.
func allowsCopy(p *schema.Plan) bool {
	seen := map[*schema.Plan]bool{}
	var isObstacle func(*schema.Plan) bool
	isObstacle = func(p *schema.Plan) bool {
		if seen[p] || p.Form == schema.FormCollection {
			return false
		}
		seen[p] = true
		return p.Form == schema.FormMessage || p.Key != nil && schema.HasReferences(p.Key.Type) ||
			slices.ContainsFunc(p.Children(), isObstacle)
	}
	return IsSafe(p.Type) && !isObstacle(p)
}

// freeze replaces the collection in a slot of the copy by a view of it.
func (c *State) freeze(s schema.Holder) {
	c.found(s.Filled())
	view, release := s.Filled().Freeze(nil)
	s.Replace(view)
	c.Views = append(c.Views, release)
}

// standIn returns an empty map of a type, which stands for entries.
func (c *State) standIn(t reflect.Type, entries *MapEntries) reflect.Value {
	empty := reflect.MakeMap(t)
	c.Maps[empty.UnsafePointer()] = entries
	return empty
}

// IsEmpty reports whether a slice or a map has no elements, and is no stand-in.
func (all Maps) IsEmpty(v reflect.Value) bool {
	return v.Len() == 0 && (v.Kind() != reflect.Map || all[v.UnsafePointer()] == nil)
}

// MapEntries contains shallow copies of the keys and the values of a Go map, in two slices. Unlike
// the entries of the map itself, they are addressable, and can be visited in any order.
type MapEntries struct{ Keys, Values reflect.Value }

// EntriesOf returns the entries of a Go map, in no order.
func EntriesOf(m reflect.Value) *MapEntries {
	t, count := m.Type(), m.Len()
	keys := reflect.MakeSlice(reflect.SliceOf(t.Key()), count, count)
	values := reflect.MakeSlice(reflect.SliceOf(t.Elem()), count, count)
	for i, iter := 0, m.MapRange(); iter.Next(); i++ {
		keys.Index(i).SetIterKey(iter)
		values.Index(i).SetIterValue(iter)
	}
	return &MapEntries{keys, values}
}
