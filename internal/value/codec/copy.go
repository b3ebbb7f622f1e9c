package codec

import (
	"reflect"
	"slices"
	"unsafe"
)

// Commands wait while a snapshot or a hash captures the state. Copying a Go map or a slice takes a
// small part of the time for sorting and encoding it. A member therefore only copies its state, if
// the type allows that, and encodes the copy while commands continue.

// copiedMapEntriesMin is the size from which a copy stores the entries of a Go map in slices.
// Filling a new map would take several times as long.
const copiedMapEntriesMin = 64

// A stateCopy is an immutable deep copy of a state, for an encoder. Pointers, maps and slices are
// shared within it as in the state. Its collections are frozen views.
type stateCopy struct {
	typedValue
	// maps contains the entries of the large Go maps. In value, each of these maps is an empty
	// stand-in, so only an encoder whose copiedMaps is this table can read the copy.
	maps copiedMaps
	// hasShared is true if a pointer, a map, a collection or a slice of these occurs more than once.
	hasShared bool
	// slices lists the shared slices of the copy, and isSharedSlice contains their originals.
	slices        []memoryID
	isSharedSlice map[memoryID]bool
	// isTooDeep is true if the cloner has given up. Only the encoder limits the depth of a state,
	// so a copy of a long list could take gigabytes before the state is refused.
	isTooDeep bool

	found func(Collection)
	views releases
}

// copiedMaps finds the entries of a map by the address of its stand-in.
type copiedMaps map[unsafe.Pointer]*mapEntries

// releases contains the functions that release views of collections.
type releases []func()

func (all releases) call() {
	for _, release := range all {
		release()
	}
}

// copyOrScan returns a copy of a state, or else how an encoder keeps the aliases of the state
// itself. It fails like findSharing.
func copyOrScan(p *plan, v reflect.Value, found func(Collection)) (*stateCopy, sharing, error) {
	// A copy does not read the entries of a collection, so their extents would be missing.
	if found != nil && len(p.innerTargets()) > 0 && !p.holdsOwners() && !p.holdsCollections() {
		var read extents
		var s sharing
		s.addSlices(p, v, true)
		copied := copyState(p, v, s, found, &read)
		if copied != nil && !read.hasOverlappingTarget() {
			return copied, s, nil
		}
	}
	s, err := findSharing(p, v, found)
	if err != nil {
		return nil, s, err
	}
	return copyState(p, v, s, found, nil), s, nil
}

// copyState returns a copy of a state, or nil if the state must be encoded at once. s and found are
// the result and the argument of findSharing. read, if not nil, gets the memory that was copied.
// The caller releases the copy's views.
func copyState(
	p *plan, v reflect.Value, s sharing, found func(Collection), read *extents,
) *stateCopy {
	if found == nil || len(s.linked)+len(s.pinned)+len(s.byFields) > 0 || !p.isCopyable() {
		return nil
	}
	copied := &stateCopy{
		typedValue: typedValue{p, addressable(v)}, maps: copiedMaps{}, found: found,
	}
	if len(s.slices) > 0 {
		copied.isSharedSlice = make(map[memoryID]bool, len(s.slices))
	}
	for _, id := range s.slices {
		copied.isSharedSlice[id] = true
	}
	read.add(v.Addr().UnsafePointer(), p.t.Size(), false)
	c := cloner{state: copied, read: read}
	c.detach(layoutOf(p.t), copied.value, 1)
	copied.isSharedSlice = nil // it would keep the originals alive
	if copied.isTooDeep {
		copied.views.call()
		return nil
	}
	return copied
}

// allowsCopy reports whether a copy of a state is safe, and quicker than its encoding. A cloner
// copies no key of a map, and copies a message by encoding and decoding it.
func (p *plan) allowsCopy() bool {
	seen := map[*plan]bool{}
	var isObstacle func(*plan) bool
	isObstacle = func(p *plan) bool {
		if seen[p] || p.form == formCollection {
			return false
		}
		seen[p] = true
		return p.form == formMessage || p.key != nil && layoutOf(p.key.t).hasReferences ||
			slices.ContainsFunc(p.children(), isObstacle)
	}
	return canClone(p.t) && !isObstacle(p)
}

// freeze replaces the collection in a slot of the copy by a view of it.
func (c *stateCopy) freeze(s slot) {
	c.found(s.filled())
	view, release := s.filled().Freeze(nil)
	s.replace(view)
	c.views = append(c.views, release)
}

// standIn returns an empty map of a type, which stands for entries.
func (c *stateCopy) standIn(t reflect.Type, entries *mapEntries) reflect.Value {
	empty := reflect.MakeMap(t)
	c.maps[empty.UnsafePointer()] = entries
	return empty
}

// isEmpty reports whether a slice or a map has no elements, and is no stand-in.
func (all copiedMaps) isEmpty(v reflect.Value) bool {
	return v.Len() == 0 && (v.Kind() != reflect.Map || all[v.UnsafePointer()] == nil)
}
