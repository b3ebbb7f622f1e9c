package codec

import (
	"maps"
	"reflect"
	"slices"
	"sync"
)

// linked lists the collection types in a state for which copy-on-write is unsafe, with the reason.
// A snapshot encodes these collections at once, like Go maps, and preserves pointers that their
// entries share.
type linked map[reflect.Type]linkage

// A linkage is the reason why a snapshot cannot use copy-on-write for a collection.
type linkage uint8

const (
	notLinked linkage = iota
	// linkedByPointers: the state may also refer to its values from a second place, for example to
	// jobs by their ID and from a heap. Copy-on-write would make the two places refer to different
	// copies.
	linkedByPointers
	// linkedByMethods: the encoding methods of its values may read a collection, which requires the
	// state's lock.
	linkedByMethods
	// linkedByCaches: a cache may point into its values (cache.go).
	linkedByCaches
)

var linkedByState sync.Map // reflect.Type to linked

// HasLinkedCollections reports whether a command can change a value in one of a state's collections
// without accessing that collection, through a second pointer to the value.
func HasLinkedCollections(state reflect.Type) bool {
	l := linkedIn(planOf(state))
	return l.has(linkedByPointers) || l.has(linkedByCaches)
}

func (l linked) has(reason linkage) bool {
	return slices.Contains(slices.Collect(maps.Values(l)), reason)
}

// inHash returns the collections that a hash encodes in their place. That changes the hash, so it
// must not depend on the tag of a cache, which older members ignore.
func (l linked) inHash() linked {
	l = maps.Clone(l)
	maps.DeleteFunc(l, func(_ reflect.Type, reason linkage) bool { return reason == linkedByCaches })
	return l
}

func linkedIn(state *plan) linked {
	if found, ok := linkedByState.Load(state.t); ok {
		return found.(linked)
	}
	c := census{places: map[reflect.Type]int{}, isRecord: map[reflect.Type]bool{}}
	c.count(state)
	c.findRecords(state, map[reflect.Type]bool{})
	isShared := func(t reflect.Type) bool { return c.isRecord[t] && c.places[t] > 1 }
	found, cached := linked{}, referentsOfCaches(state.t)
	for t := range c.places {
		switch {
		case !isCollection(t):
		case reaches(t, isShared):
			found[t] = linkedByPointers
		case reaches(t, encodesCollection):
			found[t] = linkedByMethods
		case cached.overlaps(planOf(t).elem.t):
			found[t] = linkedByCaches
		}
	}
	linkedByState.Store(state.t, found)
	return found
}

// encodesCollection reports whether a type has its own encoding, and a collection within it.
func encodesCollection(t reflect.Type) bool { return planOf(t).isOwn && reaches(t, isCollection) }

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

func (c census) count(p *plan) {
	if c.places[p.t] == 2 {
		return
	}
	if c.places[p.t]++; p.form == formCollection {
		value := p.elem
		if value.kind == reflect.Slice || value.kind == reflect.Map { // several records for each key
			value = value.elem
		}
		c.isRecord[value.t] = c.isRecord[value.t] || isRecordPointer(value)
	}
	for _, inner := range p.children() {
		c.count(inner)
	}
}

// findRecords adds the struct pointers outside the collections to isRecord.
func (c census) findRecords(p *plan, seen map[reflect.Type]bool) {
	if seen[p.t] || p.form == formCollection {
		return
	}
	if seen[p.t] = true; isRecordPointer(p) {
		c.isRecord[p.t] = true
	}
	for _, inner := range p.children() {
		c.findRecords(inner, seen)
	}
}

// isRecordPointer reports whether a type points to a struct that is neither a time nor a number.
func isRecordPointer(p *plan) bool {
	return p.kind == reflect.Pointer && p.elem.kind == reflect.Struct && p.elem.t.Size() > 0 &&
		p.elem.form != formTime && p.elem.t.PkgPath() != "math/big"
}

// children returns the plans of the elements or the fields of a value.
func (p *plan) children() (all []*plan) {
	if p.elem != nil {
		return []*plan{p.elem}
	}
	for _, f := range p.parts {
		all = append(all, f.plan)
	}
	return all
}
