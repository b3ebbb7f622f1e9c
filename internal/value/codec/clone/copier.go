package clone

import (
	"maps"
	"reflect"

	"example.com/raftactor/internal/value/codec/schema"
)

// A Copier makes deep copies of decoded commands or results of one type, so that many receivers
// need only one decoding. A copy shares only immutable memory with its original, such as strings.
// It is safe for concurrent use.
//
// [Of] serves any value of a state, and therefore records each pointer that it has copied. A
// Copier accepts only types whose decoded values are trees, and knows their references in advance.
// It accepts no protobuf message, because proto.Of takes as long as proto.Unmarshal.
type Copier struct {
	// detach is nil if a plain copy shares no mutable memory.
	detach  detachFunc
	isExact bool
}

// A detachFunc turns to, a shallow copy of from, into a deep copy. It only reads from.
type detachFunc func(to, from reflect.Value)

// NewCopier returns a copier for a type, or nil if each receiver has to decode its own value.
// hasCodec is true if the application's Codec decodes the values.
func NewCopier(t reflect.Type, hasCodec bool) *Copier {
	if schema.IsRecursive(t, map[reflect.Type]bool{}) {
		return nil
	}
	c := &Copier{isExact: true}
	var ok bool
	if c.detach, ok = c.compile(t, hasCodec); !ok {
		return nil
	}
	return c
}

// IsExact reports whether an apply function cannot tell a copy from a decoded value. That includes
// the capacity of each slice, which decides whether an append changes other slices. It is false if
// the application's code creates slices or maps, because they may overlap.
func (c *Copier) IsExact() bool { return c.isExact }

// Copy sets the target of to. Both arguments point to the copier's type.
func (c *Copier) Copy(to, from any) {
	target, original := reflect.ValueOf(to).Elem(), reflect.ValueOf(from).Elem()
	if target.Set(original); c.detach != nil {
		c.detach(target, original)
	}
}

// compile returns the function for a type, which is nil if it has nothing to do. isForeign is true
// if the application's code decodes the value. Its pointers cannot be copied then, because their
// addresses may have a meaning.
func (c *Copier) compile(t reflect.Type, isForeign bool) (_ detachFunc, ok bool) {
	form := schema.FormOf(t)
	switch {
	case form == schema.FormMessage || form == schema.FormCollection:
		return nil, false
	case schema.IsFlat(t):
		return nil, true
	}
	if isForeign = isForeign || form != schema.FormRaw && schema.PlanOf(t).IsOwn; isForeign {
		c.isExact = false
	}
	switch kind := t.Kind(); {
	case kind == reflect.Struct:
		return c.compileStruct(t, isForeign)
	case kind == reflect.Array:
		elem, ok := c.compile(t.Elem(), isForeign)
		return detachElements(elem), ok
	case kind == reflect.Slice:
		elem, ok := c.compile(t.Elem(), isForeign)
		return detachSlice(detachElements(elem), !isForeign), ok
	case kind == reflect.Map && schema.IsFlat(t.Key()):
		elem, ok := c.compile(t.Elem(), isForeign)
		return detachMap(t, elem), ok
	case kind == reflect.Pointer && !isForeign:
		elem, ok := c.compile(t.Elem(), false)
		return detachPointer(t, elem), ok
	}
	return nil, false
}

func (c *Copier) compileStruct(t reflect.Type, isForeign bool) (_ detachFunc, ok bool) {
	type part struct {
		index  int
		detach detachFunc
	}
	var parts []part
	for f := range t.Fields() {
		detach, ok := c.compile(f.Type, isForeign)
		isSettable := f.IsExported() || f.Anonymous && f.Type.Kind() == reflect.Struct
		if !ok || detach != nil && !isSettable {
			return nil, false
		}
		if detach != nil {
			parts = append(parts, part{f.Index[0], detach})
		}
	}
	return func(to, from reflect.Value) {
		for _, p := range parts {
			p.detach(to.Field(p.index), from.Field(p.index))
		}
	}, true
}

// detachElements returns the function for the elements of an array or a slice.
func detachElements(elem detachFunc) detachFunc {
	if elem == nil {
		return nil
	}
	return func(to, from reflect.Value) {
		for i := range from.Len() {
			elem(to.Index(i), from.Index(i))
		}
	}
}

// detachSlice keeps the capacity only on request. A Codec may return parts of its input, whose
// capacity reaches to the end of that input.
func detachSlice(elements detachFunc, keepsCapacity bool) detachFunc {
	return func(to, from reflect.Value) {
		length, capacity := from.Len(), from.Len()
		if keepsCapacity {
			capacity = from.Cap()
		}
		if capacity == 0 {
			if from.Cap() > 0 {
				to.Set(reflect.MakeSlice(from.Type(), 0, 0))
			}
			return
		}
		to.SetZero()
		to.Grow(capacity) // MakeSlice would allocate a header, too
		to.SetLen(length)
		to.SetCap(capacity)
		if reflect.Copy(to, from); elements != nil {
			elements(to, from)
		}
	}
}

func detachPointer(t reflect.Type, elem detachFunc) detachFunc {
	return func(to, from reflect.Value) {
		if from.IsNil() {
			return
		}
		to.Set(reflect.New(t.Elem()))
		if to.Elem().Set(from.Elem()); elem != nil {
			elem(to.Elem(), from.Elem())
		}
	}
}

// commonMaps has the functions for the most common maps. maps.Of copies a whole table, while
// package reflect has to insert each entry.
var commonMaps = map[reflect.Type]detachFunc{
	reflect.TypeFor[map[string]string]():  detachCommonMap[string],
	reflect.TypeFor[map[string]bool]():    detachCommonMap[bool],
	reflect.TypeFor[map[string]int]():     detachCommonMap[int],
	reflect.TypeFor[map[string]int64]():   detachCommonMap[int64],
	reflect.TypeFor[map[string]float64](): detachCommonMap[float64],
}

func detachCommonMap[V any](to, from reflect.Value) {
	original, _ := reflect.TypeAssert[map[string]V](from)
	to.Set(reflect.ValueOf(maps.Clone(original)))
}

func detachMap(t reflect.Type, elem detachFunc) detachFunc {
	if detach := commonMaps[t]; detach != nil {
		return detach
	}
	return func(to, from reflect.Value) {
		if from.IsNil() {
			return
		}
		to.Set(reflect.MakeMapWithSize(t, from.Len()))
		key, value := reflect.New(t.Key()).Elem(), reflect.New(t.Elem()).Elem()
		for entry := from.MapRange(); entry.Next(); {
			key.SetIterKey(entry)
			if value.SetIterValue(entry); elem != nil {
				elem(value, entry.Value())
			}
			to.SetMapIndex(key, value)
		}
	}
}
