package alias

import (
	"maps"
	"reflect"
	"slices"

	"example.com/raftactor/internal/value/codec/schema"
)

// Linked lists the collection types in a state for which copy-on-write is unsafe, with the reason.
// A snapshot encodes these collections at once, like Go maps, and preserves pointers that their
// entries share.
type Linked map[reflect.Type]Linkage

// A Linkage is the reason why a snapshot cannot use copy-on-write for a collection.
type Linkage uint8

const (
	NotLinked Linkage = iota
	// LinkedByPointers: the state may also refer to its values from a second place, for example to
	// jobs by their ID and from a heap. Copy-on-write would make the two places refer to different
	// copies.
	LinkedByPointers
	// LinkedByMethods: the encoding methods of its values may read a collection, which requires the
	// state's lock.
	LinkedByMethods
	// LinkedByCaches: a cache may point into its values (caches.go).
	LinkedByCaches
)

// HasLinkedCollections reports whether a command can change a value in one of a state's collections
// without accessing that collection, through a second pointer to the value.
func HasLinkedCollections(state reflect.Type) bool {
	l := LinkedIn(schema.PlanOf(state))
	return l.has(LinkedByPointers) || l.has(LinkedByCaches)
}

func (l Linked) has(reason Linkage) bool {
	return slices.Contains(slices.Collect(maps.Values(l)), reason)
}

// InHash returns the collections that a hash encodes in their place. That changes the hash, so it
// must not depend on the tag of a cache, which older members ignore.
func (l Linked) InHash() Linked {
	l = maps.Clone(l)
	maps.DeleteFunc(l, func(_ reflect.Type, reason Linkage) bool { return reason == LinkedByCaches })
	return l
}

var linkedByState = schema.NewCache[Linked]()

// LinkedIn returns the collections that the type of a state links. The result must not be changed.
func LinkedIn(state *schema.Plan) Linked { return linkedByState.Of(state, findLinked) }

func findLinked(state *schema.Plan) Linked {
	c := census{places: map[reflect.Type]int{}, isRecord: map[reflect.Type]bool{}}
	c.count(state)
	c.findRecords(state, map[reflect.Type]bool{})
	isShared := func(t reflect.Type) bool { return c.isRecord[t] && c.places[t] > 1 }
	found, cached := Linked{}, referentsOfCaches(state.Type)
	for t := range c.places {
		switch {
		case !schema.IsCollection(t):
		case schema.Reaches(t, isShared):
			found[t] = LinkedByPointers
		case schema.Reaches(t, EncodesCollection):
			found[t] = LinkedByMethods
		case cached.overlaps(schema.PlanOf(t).Elem.Type):
			found[t] = LinkedByCaches
		}
	}
	return found
}

// EncodesCollection reports whether a type has its own encoding, and a collection within it.
func EncodesCollection(t reflect.Type) bool {
	return schema.PlanOf(t).IsOwn && schema.Reaches(t, schema.IsCollection)
}

// A census counts how often each type occurs within a state's type.
type census struct {
	// places counts the paths that lead to a type, up to two.
	places map[reflect.Type]int
	// isRecord contains the pointer types that may refer to an object with an identity, such as a job:
	// the values of a collection, and the pointers outside all collections. A pointer that is only a
	// field of a collection's value, such as an optional address, counts as a part of that value
	// instead.
	isRecord map[reflect.Type]bool
}

func (c census) count(p *schema.Plan) {
	if c.places[p.Type] == 2 {
		return
	}
	if c.places[p.Type]++; p.Form == schema.FormCollection {
		value := p.Elem
		if value.Kind == reflect.Slice || value.Kind == reflect.Map { // several records for each key
			value = value.Elem
		}
		c.isRecord[value.Type] = c.isRecord[value.Type] || isRecordPointer(value)
	}
	for _, inner := range p.Children() {
		c.count(inner)
	}
}

// findRecords adds the struct pointers outside the collections to isRecord.
func (c census) findRecords(p *schema.Plan, seen map[reflect.Type]bool) {
	if seen[p.Type] || p.Form == schema.FormCollection {
		return
	}
	if seen[p.Type] = true; isRecordPointer(p) {
		c.isRecord[p.Type] = true
	}
	for _, inner := range p.Children() {
		c.findRecords(inner, seen)
	}
}

// isRecordPointer reports whether a type points to a struct that is neither a time nor a number.
func isRecordPointer(p *schema.Plan) bool {
	return p.Kind == reflect.Pointer && p.Elem.Kind == reflect.Struct && p.Elem.Type.Size() > 0 &&
		p.Elem.Form != schema.FormTime && p.Elem.Type.PkgPath() != "math/big"
}
