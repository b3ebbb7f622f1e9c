package alias

import (
	"reflect"
	"slices"

	"example.com/raftactor/internal/value/codec/schema"
)

// A cache may point into the entries of a collection, like an index by name. Copy-on-write would
// leave such an index with the old copy of an entry, and a command could change an entry through it
// while a snapshot reads that entry. No scan may visit a cache, because readers may be filling it.
// The types therefore decide which collections a cache can reach.

// A referent is the memory to which a pointer, a slice, a map or a collection refers. It ignores
// the name of the reference's type, which a conversion can change.
type referent struct {
	kind      reflect.Kind
	key, elem reflect.Type
}

// anyReferent stands for the memory behind an interface or a function.
var anyReferent = referent{kind: reflect.Interface}

// referents is a set.
type referents map[referent]bool

// referentsOfCaches returns the memory to which the caches in a state may refer.
func referentsOfCaches(state reflect.Type) referents {
	found, seen := referents{}, map[reflect.Type]bool{}
	schema.Reaches(state, func(t reflect.Type) bool {
		if t.Kind() == reflect.Struct {
			for f := range t.Fields() {
				if schema.IsCache(f) {
					found.add(f.Type, seen)
				}
			}
		}
		return false
	})
	return found
}

// add adds the memory to which a value may refer. It omits nested caches.
func (r referents) add(t reflect.Type, seen map[reflect.Type]bool) {
	if seen[t] || schema.IsFlat(t) && !schema.Reaches(t, schema.IsCollection) {
		return
	}
	seen[t] = true
	inner := schema.Within(t)
	switch kind := t.Kind(); {
	case kind == reflect.Interface || kind == reflect.Func || kind == reflect.Chan:
		r[anyReferent] = true
	case kind == reflect.Pointer || kind == reflect.Slice:
		r[referent{kind: kind, elem: t.Elem()}] = true
	case kind == reflect.Map || schema.IsCollection(t):
		r[referent{kind, inner[0], inner[1]}] = true
	case schema.HasCache(t):
		inner = nil
		for f := range t.Fields() {
			if !schema.IsCache(f) {
				inner = append(inner, f.Type)
			}
		}
	}
	for _, t := range inner {
		r.add(t, seen)
	}
}

// overlaps reports whether r may include memory to which a value of a type refers.
func (r referents) overlaps(t reflect.Type) bool {
	if len(r) == 0 {
		return false
	}
	held := referents{}
	held.add(t, map[reflect.Type]bool{})
	for target := range held {
		isAddressable := target.kind == reflect.Pointer || target.kind == reflect.Slice
		if r[target] || r[anyReferent] || target == anyReferent ||
			isAddressable && r.pointsInto(target.elem) {
			return true
		}
	}
	return false
}

// pointsInto reports whether r includes a value of a type, or one of its fields or elements.
func (r referents) pointsInto(t reflect.Type) bool {
	switch {
	case r[referent{kind: reflect.Pointer, elem: t}]:
		return true
	case t.Kind() == reflect.Array:
		return r[referent{kind: reflect.Slice, elem: t.Elem()}] || r.pointsInto(t.Elem())
	}
	return t.Kind() == reflect.Struct && !schema.IsCollection(t) &&
		slices.ContainsFunc(schema.Within(t), r.pointsInto)
}
