package clone

import (
	"maps"
	"reflect"
	"slices"
	"sync"
	"unsafe"

	"example.com/raftactor/internal/value/codec/internal/trail"
	"example.com/raftactor/internal/value/codec/message"
	"example.com/raftactor/internal/value/codec/schema"
)

// Of returns a deep copy of v. Pointers, maps and slices that are shared within v are shared in
// the same way within the copy. The keys of maps are not copied deeply. Use Of only for types
// that IsSafe accepts.
func Of[T any](v T) T {
	if !HasReferences[T]() {
		return v
	}
	clone := new(T)
	*clone = v
	Detach(reflect.ValueOf(clone).Elem())
	return *clone
}

// Detach turns an addressable shallow copy into a deep copy, as Of makes it.
func Detach(v reflect.Value) {
	var c cloner
	c.detach(layoutOf(v.Type()), v, 1)
}

// HasReferences reports whether a plain copy of a T shares mutable memory with the original.
func HasReferences[T any]() bool {
	t := reflect.TypeFor[T]()
	return !schema.IsScalar(t.Kind()) && layoutOf(t).hasReferences
}

// IsSafe reports whether Of can safely copy a type. Unexported fields are unsafe, because they
// may contain a lock or point into each other. A type with its own marshal or unmarshal methods and
// with references is unsafe, too: the methods may restore more than the fields show, such as
// pointers to parents. schema.IsFlat decides the exceptions.
func IsSafe(t reflect.Type) bool { return isPlain(t, map[reflect.Type]bool{}) }

func isPlain(t reflect.Type, seen map[reflect.Type]bool) bool {
	p := schema.PlanOf(t)
	if seen[t] || schema.IsTrusted(t) || p.Form != schema.FormKind && p.Form != schema.FormCollection {
		return true
	}
	seen[t] = true
	if p.IsOwn && schema.HasReferences(t) || !p.IsOpen || schema.HasCache(t) {
		return schema.IsFlat(t)
	}
	return !slices.ContainsFunc(p.Children(), func(p *schema.Plan) bool {
		return !isPlain(p.Type, seen)
	})
}

// A layout caches what a cloner needs to know about a type.
type layout struct {
	hasReferences bool
	form          schema.Form
	size          uintptr
	typeAddress   uintptr
	// hasIdentities is true if a value may contain a reference that gets the label of a pointer.
	hasIdentities func() bool
	fields        []fieldLayout // the fields of a struct that contain references
	// elem returns the layout of the elements of a pointer, a slice, an array or a map.
	elem func() *layout
}

type fieldLayout struct {
	index int
	*layout
}

var layouts sync.Map // reflect.Type to *layout

func layoutOf(t reflect.Type) *layout {
	if l, ok := layouts.Load(t); ok {
		return l.(*layout)
	}
	l := &layout{form: schema.FormOf(t), size: t.Size(), typeAddress: trail.TypeAddress(t)}
	l.hasIdentities = sync.OnceValue(func() bool {
		return schema.PlanOf(t).HoldsReferences() || schema.PlanOf(t).IsRecursive
	})
	l.elem = sync.OnceValue(func() *layout { return layoutOf(t.Elem()) })
	if l.hasReferences = schema.HasReferences(t); l.hasReferences && t.Kind() == reflect.Struct {
		for i := range t.NumField() {
			if field := layoutOf(t.Field(i).Type); field.hasReferences {
				l.fields = append(l.fields, fieldLayout{i, field})
			}
		}
	}
	known, _ := layouts.LoadOrStore(t, l)
	return known.(*layout)
}

// A cloner turns a shallow copy into a deep copy, by replacing each reference with a reference to a
// copy.
type cloner struct {
	// first and firstCopy record the first copy outside the map, because most values contain only
	// one pointer.
	first     source
	firstCopy unsafe.Pointer
	copies    map[source]unsafe.Pointer
	// state is nil unless the cloner copies a state for an encoder.
	state *State
	// read, if not nil, records the memory behind each pointer and slice.
	read *Extents
}

// A source identifies the memory of which a cloner makes a copy. Unlike a reference, it is quick to
// hash.
type source struct {
	layout  *layout
	address unsafe.Pointer
	length  int
}

// detach replaces the references in v, whose layout is l.
func (c *cloner) detach(l *layout, v reflect.Value, depth int) {
	switch {
	case !l.hasReferences:
	case c.state != nil && depth >= trail.StackDepthMax:
		c.state.isTooDeep = true
	case depth%trail.StackDepthMax == 0:
		c.detachOnNewStack(l, v, depth+1)
	case l.form == schema.FormCollection:
		c.detachCollection(l, v, depth+1)
	case l.form == schema.FormMessage:
		message.Clone(v, schema.Addressable(v))
	case v.Kind() == reflect.Struct:
		for _, f := range l.fields {
			c.detach(f.layout, schema.FieldOf(v, f.index), depth+1)
		}
	case v.Kind() == reflect.Array:
		c.detachElements(l.elem(), v, depth+1)
	case v.IsNil():
	case v.Kind() == reflect.Slice:
		c.detachSlice(l, v, depth+1)
	case v.Kind() == reflect.Map:
		c.detachMap(l, v, depth+1)
	default:
		c.detachPointer(l, v, depth+1)
	}
}

func (c *cloner) detachOnNewStack(l *layout, v reflect.Value, depth int) {
	err := trail.OnNewStack(func() error {
		c.detach(l, v, depth)
		return nil
	})
	if err != nil {
		panic(err)
	}
}

func (c *cloner) detachCollection(l *layout, v reflect.Value, depth int) {
	s := schema.SlotOf(v)
	original, o := s.Filled(), source{layout: l, address: *schema.AddressIn(v)}
	if o.address == nil || c.reuse(o, v) {
		return
	}
	if c.state != nil && original != nil {
		c.state.freeze(s)
		c.record(o, v)
		return
	}
	s.Detach()
	c.record(o, v)
	_, t := s.Types()
	if elem := layoutOf(t); original != nil && elem.hasReferences {
		copied := reflect.New(t).Elem()
		for key, value := range original.Entries {
			copied.Set(value)
			c.detach(elem, copied, depth)
			s.Created().Insert(key, copied)
		}
	}
}

func (c *cloner) detachElements(elem *layout, v reflect.Value, depth int) {
	for i := 0; i < v.Len() && elem.hasReferences; i++ {
		c.detach(elem, v.Index(i), depth)
	}
}

func (c *cloner) detachSlice(l *layout, v reflect.Value, depth int) {
	elem := l.elem()
	o := source{elem, v.UnsafePointer(), v.Len()} // slices of different types may be one slice
	id := trail.MemoryID{Address: o.address, Length: o.length, Type: elem.typeAddress}
	v.SetCap(o.length)
	// The scan of a state has found its shared slices, so its copy need not record all others.
	hasLabel := c.state != nil && c.state.isSharedSlice != nil && c.state.isSharedSlice[id]
	isRecorded := o.length > 0 && (c.state == nil || hasLabel || elem.hasReferences)
	if isRecorded && c.reuse(o, v) {
		return
	}
	c.read.add(o.address, uintptr(o.length)*elem.size, false)
	copied := reflect.MakeSlice(v.Type(), o.length, o.length)
	reflect.Copy(copied, v)
	if v.Set(copied); hasLabel {
		id.Address = copied.UnsafePointer()
		c.state.Slices = append(c.state.Slices, id)
	}
	if isRecorded {
		c.record(o, v)
		c.detachElements(elem, copied, depth)
	}
}

func (c *cloner) detachMap(l *layout, v reflect.Value, depth int) {
	t, o := v.Type(), source{layout: l, address: v.UnsafePointer()}
	switch {
	case c.reuse(o, v):
	case c.state != nil && v.Len() >= MapEntriesMin:
		entries := EntriesOf(v)
		v.Set(c.state.standIn(t, entries))
		c.record(o, v)
		if kind := t.Elem().Kind(); kind == reflect.Pointer || kind == reflect.Map {
			c.reserve(entries.Values.Len())
		}
		c.detachElements(l.elem(), entries.Values, depth)
	default:
		original := schema.Addressable(v)
		v.Set(reflect.MakeMapWithSize(t, v.Len()))
		c.record(o, v)
		key, value := reflect.New(t.Key()).Elem(), reflect.New(t.Elem()).Elem()
		for iter := original.MapRange(); iter.Next(); {
			key.SetIterKey(iter)
			value.SetIterValue(iter)
			c.detach(l.elem(), value, depth)
			v.SetMapIndex(key, value)
		}
	}
}

func (c *cloner) detachPointer(l *layout, v reflect.Value, depth int) {
	o := source{layout: l, address: v.UnsafePointer()}
	if c.reuse(o, v) {
		return
	}
	c.read.add(o.address, l.elem().size, true)
	original := v.Elem()
	v.Set(reflect.New(original.Type()))
	if c.record(o, v); l.elem().form == schema.FormMessage {
		message.Clone(v.Elem(), original)
	} else {
		v.Elem().Set(original)
		c.detach(l.elem(), v.Elem(), depth)
	}
}

// reuse lets v refer to the existing copy of o, and reports whether there is one.
func (c *cloner) reuse(o source, v reflect.Value) bool {
	copied, ok := c.firstCopy, o == c.first
	if !ok {
		copied, ok = c.copies[o]
	}
	if !ok {
		return false
	}
	if *schema.AddressIn(v) = copied; c.state != nil && (o.length == 0 || o.layout.hasIdentities()) {
		c.state.HasShared = true
	}
	return true
}

// reserve makes room for a number of further copies, because growing a large map step by step takes
// as long as filling it.
func (c *cloner) reserve(count int) {
	if count > len(c.copies) {
		larger := make(map[source]unsafe.Pointer, len(c.copies)+count)
		maps.Copy(larger, c.copies)
		c.copies = larger
	}
}

// record records that v refers to the copy of o.
func (c *cloner) record(o source, v reflect.Value) {
	switch copied := *schema.AddressIn(v); {
	case c.first.layout == nil:
		c.first, c.firstCopy = o, copied
	case c.copies == nil:
		c.copies = map[source]unsafe.Pointer{o: copied}
	default:
		c.copies[o] = copied
	}
}
