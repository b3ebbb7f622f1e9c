package codec

import (
	"maps"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"
	"unsafe"

	"google.golang.org/protobuf/proto"
)

// Clone returns a deep copy of v. Pointers, maps and slices that are shared within v are shared in
// the same way within the copy. The keys of maps are not copied deeply. Use Clone only for types
// that canClone accepts.
func Clone[T any](v T) T {
	if !HasReferences[T]() {
		return v
	}
	clone := new(T)
	*clone = v
	var c cloner
	c.detach(layoutOf(reflect.TypeFor[T]()), reflect.ValueOf(clone).Elem(), 1)
	return *clone
}

// HasReferences reports whether a plain copy of a T shares mutable memory with the original.
func HasReferences[T any]() bool {
	t := reflect.TypeFor[T]()
	return !isScalar(t.Kind()) && layoutOf(t).hasReferences
}

// canClone reports whether Clone can safely copy a type. Unexported fields are unsafe, because they
// may contain a lock or point into each other. A type with its own marshal or unmarshal methods and
// with references is unsafe, too: the methods may restore more than the fields show, such as
// pointers to parents. isFlat decides the exceptions.
func canClone(t reflect.Type) bool { return isPlain(t, map[reflect.Type]bool{}) }

func isPlain(t reflect.Type, seen map[reflect.Type]bool) bool {
	p := planOf(t)
	if seen[t] || isTrusted(t) || p.form != formKind && p.form != formCollection {
		return true
	}
	seen[t] = true
	if p.isOwn && layoutOf(t).hasReferences || !p.isOpen || hasCache(t) {
		return isFlat(t)
	}
	return !slices.ContainsFunc(p.children(), func(p *plan) bool { return !isPlain(p.t, seen) })
}

// isFlat reports whether a type consists only of scalars, like an ID or an amount of money, so that
// it contains no lock and no pointer. An unexported pointer is not flat, because its address may
// have a meaning. The exception is the widely used shopspring/decimal, whose pointer refers to
// immutable data.
func isFlat(t reflect.Type) bool {
	switch kind, path := t.Kind(), t.PkgPath(); {
	case isImmutable(t), path == "github.com/shopspring/decimal":
		return true
	case strings.HasPrefix(path, "sync") || strings.HasPrefix(path, "internal/"):
		return false
	case kind == reflect.Struct || kind == reflect.Array:
		return !slices.ContainsFunc(within(t), func(t reflect.Type) bool { return !isFlat(t) })
	default:
		return isScalar(kind) && kind != reflect.Uintptr
	}
}

// A layout caches what a cloner needs to know about a type.
type layout struct {
	hasReferences bool
	form          form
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
	l := &layout{form: formOf(t), size: t.Size(), typeAddress: typeAddress(t)}
	l.hasIdentities = sync.OnceValue(func() bool {
		return planOf(t).holdsReferences() || planOf(t).isRecursive
	})
	l.elem = sync.OnceValue(func() *layout { return layoutOf(t.Elem()) })
	switch kind := t.Kind(); {
	case isImmutable(t):
	case kind == reflect.Struct:
		for i := range t.NumField() {
			if field := layoutOf(t.Field(i).Type); field.hasReferences {
				l.hasReferences, l.fields = true, append(l.fields, fieldLayout{i, field})
			}
		}
	case kind == reflect.Array:
		l.hasReferences = t.Len() > 0 && l.elem().hasReferences
	default:
		l.hasReferences = kind > reflect.Complex128 && kind != reflect.String
	}
	known, _ := layouts.LoadOrStore(t, l)
	return known.(*layout)
}

// isImmutable reports whether a type refers only to memory that never changes. Clone does not copy
// that memory, because its address may have a meaning.
func isImmutable(t reflect.Type) bool {
	switch t {
	case reflect.TypeFor[time.Time](), reflect.TypeFor[*time.Location](), reflect.TypeFor[error](),
		reflect.TypeFor[reflect.Type]():
		return true
	}
	return t.PkgPath() == "unique" || t.PkgPath() == "weak"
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
	state *stateCopy
	// read, if not nil, records the memory behind each pointer and slice.
	read *extents
}

// A source identifies the memory of which a cloner makes a copy. Unlike a reference, it is quick to
// hash.
type source struct {
	layout  *layout
	address unsafe.Pointer
	length  int
}

// addressIn returns the address with which a pointer, a slice, a map or a collection begins.
func addressIn(v reflect.Value) *unsafe.Pointer { return pointerTo[unsafe.Pointer](v) }

// detach replaces the references in v, whose layout is l.
func (c *cloner) detach(l *layout, v reflect.Value, depth int) {
	switch {
	case !l.hasReferences:
	case c.state != nil && depth >= stackDepthMax:
		c.state.isTooDeep = true
	case depth%stackDepthMax == 0:
		c.detachOnNewStack(l, v, depth+1)
	case l.form == formCollection:
		c.detachCollection(l, v, depth+1)
	case l.form == formMessage:
		cloneMessage(v, addressable(v))
	case v.Kind() == reflect.Struct:
		for _, f := range l.fields {
			c.detach(f.layout, fieldOf(v, f.index), depth+1)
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
	err := onNewStack(func() error {
		c.detach(l, v, depth)
		return nil
	})
	if err != nil {
		panic(err)
	}
}

func (c *cloner) detachCollection(l *layout, v reflect.Value, depth int) {
	s := slotOf(v)
	original, o := s.filled(), source{layout: l, address: *addressIn(v)}
	if o.address == nil || c.reuse(o, v) {
		return
	}
	if c.state != nil && original != nil {
		c.state.freeze(s)
		c.record(o, v)
		return
	}
	s.detach()
	c.record(o, v)
	_, t := s.types()
	if elem := layoutOf(t); original != nil && elem.hasReferences {
		copied := reflect.New(t).Elem()
		for key, value := range original.Entries {
			copied.Set(value)
			c.detach(elem, copied, depth)
			s.created().Insert(key, copied)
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
	id := memoryID{o.address, o.length, elem.typeAddress}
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
		id.address = copied.UnsafePointer()
		c.state.slices = append(c.state.slices, id)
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
	case c.state != nil && v.Len() >= copiedMapEntriesMin:
		entries := entriesOf(v)
		v.Set(c.state.standIn(t, entries))
		c.record(o, v)
		if kind := t.Elem().Kind(); kind == reflect.Pointer || kind == reflect.Map {
			c.reserve(entries.values.Len())
		}
		c.detachElements(l.elem(), entries.values, depth)
	default:
		original := addressable(v)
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
	if c.record(o, v); l.elem().form == formMessage {
		cloneMessage(v.Elem(), original)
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
	if *addressIn(v) = copied; c.state != nil && (o.length == 0 || o.layout.hasIdentities()) {
		c.state.hasShared = true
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
	switch copied := *addressIn(v); {
	case c.first.layout == nil:
		c.first, c.firstCopy = o, copied
	case c.copies == nil:
		c.copies = map[source]unsafe.Pointer{o: copied}
	default:
		c.copies[o] = copied
	}
}

// cloneMessage copies a message by encoding and decoding it. It must not copy the struct directly,
// because even readers of a message write to its internal fields.
func cloneMessage(to, from reflect.Value) {
	var blanks []string
	var err error
	if p := planOf(from.Type()); (p.hasContainers || p.isRecursive) && !isPlainMessage(p, from) {
		blanks, err = blanksOf(from)
	}
	if err != nil { // it has a cycle or is too deep, and cannot be encoded
		to.Set(from)
		return
	}
	to.SetZero()
	// proto.Merge would drop a negative zero, so it is only the fallback for a message that cannot
	// be encoded.
	data, err := proto.MarshalOptions{AllowPartial: true}.Marshal(messageOf(from))
	options := proto.UnmarshalOptions{
		AllowPartial: true, NoLazyDecoding: true, RecursionLimit: messageDepthMax,
	}
	if err != nil || options.Unmarshal(data, messageOf(to)) != nil {
		to.SetZero()
		proto.Merge(messageOf(to), messageOf(from))
	}
	_ = restoreBlanks(to, blanks) // cannot fail: blanksOf has just walked the original
}
