package codec

import (
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"
)

// Clone returns a deep copy of v. Pointers and maps that are shared within v are shared in the same
// way within the copy. The keys of maps are not copied deeply. Use Clone only for types that
// canClone accepts.
func Clone[T any](v T) T {
	if !HasReferences[T]() {
		return v
	}
	clone := new(T)
	*clone = v
	var c cloner
	c.detach(reflect.ValueOf(clone).Elem(), 1)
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
	fields        []int // the indices of a struct's fields that contain references
}

var layouts sync.Map // reflect.Type to *layout

func layoutOf(t reflect.Type) *layout {
	if l, ok := layouts.Load(t); ok {
		return l.(*layout)
	}
	l := &layout{form: formOf(t)}
	switch kind := t.Kind(); {
	case isImmutable(t):
	case kind == reflect.Struct:
		for i := range t.NumField() {
			if layoutOf(t.Field(i).Type).hasReferences {
				l.hasReferences, l.fields = true, append(l.fields, i)
			}
		}
	case kind == reflect.Array:
		l.hasReferences = t.Len() > 0 && layoutOf(t.Elem()).hasReferences
	default:
		l.hasReferences = kind > reflect.Complex128 && kind != reflect.String
	}
	layouts.Store(t, l)
	return l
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
	first     reference
	firstCopy reflect.Value
	copies    map[reference]reflect.Value
}

func (c *cloner) detach(v reflect.Value, depth int) {
	l := layoutOf(v.Type())
	switch {
	case !l.hasReferences:
	case depth%stackDepthMax == 0:
		c.detachOnNewStack(v, depth+1)
	case l.form == formCollection:
		c.detachCollection(v, depth+1)
	case l.form == formMessage:
		cloneMessage(v, addressable(v))
	case v.Kind() == reflect.Struct:
		for _, i := range l.fields {
			c.detach(fieldOf(v, i), depth+1)
		}
	case v.Kind() == reflect.Array:
		c.detachElements(v, depth+1)
	case !v.IsNil():
		c.detachReference(v, depth+1)
	}
}

func (c *cloner) detachOnNewStack(v reflect.Value, depth int) {
	err := onNewStack(func() error {
		c.detach(v, depth)
		return nil
	})
	if err != nil {
		panic(err)
	}
}

func (c *cloner) detachCollection(v reflect.Value, depth int) {
	s := slotOf(v)
	original, r := s.filled(), reference{t: v.Type(), address: s.address()}
	if r.address == 0 || c.reuse(r, v) {
		return
	}
	s.detach()
	c.record(r, addressable(v))
	if _, elem := s.types(); original != nil && layoutOf(elem).hasReferences {
		copied := reflect.New(elem).Elem()
		for key, value := range original.Entries {
			copied.Set(value)
			c.detach(copied, depth)
			s.created().Insert(key, copied)
		}
	}
}

func (c *cloner) detachElements(v reflect.Value, depth int) {
	for i := range v.Len() {
		c.detach(v.Index(i), depth)
	}
}

func (c *cloner) detachReference(v reflect.Value, depth int) {
	t, r := v.Type(), referenceOf(v)
	elem := layoutOf(t.Elem())
	switch {
	case c.reuse(r, v):
	case v.Kind() == reflect.Slice:
		copied := reflect.MakeSlice(t, v.Len(), v.Len())
		reflect.Copy(copied, v)
		if v.Set(copied); elem.hasReferences { // without references, it cannot be in a cycle
			c.record(r, copied)
			c.detachElements(copied, depth)
		}
	case v.Kind() == reflect.Map:
		copied := reflect.MakeMapWithSize(t, v.Len())
		c.record(r, copied)
		key, value := reflect.New(t.Key()).Elem(), reflect.New(t.Elem()).Elem()
		for iter := v.MapRange(); iter.Next(); {
			key.SetIterKey(iter)
			value.SetIterValue(iter)
			c.detach(value, depth)
			copied.SetMapIndex(key, value)
		}
		v.Set(copied)
	default:
		copied := reflect.New(t.Elem())
		if c.record(r, copied); elem.form == formMessage {
			cloneMessage(copied.Elem(), v.Elem())
		} else {
			copied.Elem().Set(v.Elem())
			c.detach(copied.Elem(), depth)
		}
		v.Set(copied)
	}
}

// reuse sets v to the existing copy of r, and reports whether there is one.
func (c *cloner) reuse(r reference, v reflect.Value) bool {
	copied, ok := c.firstCopy, r == c.first
	if !ok {
		copied, ok = c.copies[r]
	}
	if ok {
		v.Set(copied)
	}
	return ok
}

func (c *cloner) record(r reference, copied reflect.Value) {
	switch {
	case c.first.t == nil:
		c.first, c.firstCopy = r, copied
	case c.copies == nil:
		c.copies = map[reference]reflect.Value{r: copied}
	default:
		c.copies[r] = copied
	}
}

// cloneMessage copies a message by encoding and decoding it. It must not copy the struct directly,
// because even readers of a message write to its internal fields.
func cloneMessage(to, from reflect.Value) {
	var blanks []string
	var err error
	if p := planOf(from.Type()); p.hasContainers || p.isRecursive {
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
