package codec

import (
	"reflect"
	"slices"
	"sync"
	"unsafe"
)

// Almost each state has slices, and few share one. Commands wait for the scan that finds those, so
// it reads memory by offsets, and its first pass only sets a bit for each address. A second pass
// counts the occurrences of the slices whose bit was already set.

// A memoryID identifies a slice by its address, its length and the type of its elements. With the
// length -1, it identifies a pointer, a map or a collection, and has the type of that reference.
type memoryID struct {
	address unsafe.Pointer
	length  int
	t       uintptr
}

func typeAddress(t reflect.Type) uintptr { return uintptr(reflect.ValueOf(t).UnsafePointer()) }

// A sliceRoute leads to the slices in a value that can get a label. Nil stands for a type
// without any. It is immutable.
type sliceRoute struct {
	*plan
	// id is the field t of the value's memoryID.
	id uintptr
	// elem is the route of the elements, which have elemBytes each.
	elem      *sliceRoute
	elemBytes uintptr
	fields    []routeField
	// hasCollections is true if a slice may be within a collection.
	hasCollections bool
}

type routeField struct {
	offset uintptr
	*sliceRoute
}

var routes sync.Map // *plan to *sliceRoute

func routeOf(p *plan) *sliceRoute {
	r, ok := routes.Load(p)
	if !ok {
		r, _ = routes.LoadOrStore(p, router{}.route(p))
	}
	return r.(*sliceRoute)
}

// A router holds the routes that are not complete yet.
type router map[*plan]*sliceRoute

func (made router) route(p *plan) *sliceRoute {
	if r, ok := made[p]; ok || !p.leadsTo((*plan).isSliceWithMemory) {
		return r
	}
	r := &sliceRoute{plan: p, id: typeAddress(p.t), hasCollections: p.leadsTo(func(p *plan) bool {
		return p.form == formCollection && p.leadsTo((*plan).isSliceWithMemory)
	})}
	if made[p] = r; p.kind == reflect.Slice {
		r.id = typeAddress(p.elem.t)
	}
	switch {
	case p.isOwn:
	case p.elem != nil:
		r.elem, r.elemBytes = made.route(p.elem), p.elem.t.Size()
	default:
		for _, f := range p.parts {
			if inner := made.route(f.plan); inner != nil {
				r.fields = append(r.fields, routeField{p.t.Field(f.index[0]).Offset, inner})
			}
		}
	}
	return r
}

func (p *plan) isSliceWithMemory() bool { return p.kind == reflect.Slice && p.elem.t.Size() > 0 }

// mayRepeat reports whether a value may have two slices with elements of one type. isRepeated is
// true if the value itself may occur more than once.
func (r *sliceRoute) mayRepeat(seen map[uintptr]bool, isRepeated bool) bool {
	if r == nil {
		return false
	}
	if r.isRecursive || r.kind == reflect.Slice && (isRepeated || seen[r.id]) {
		return true
	}
	seen[r.id] = seen[r.id] || r.kind == reflect.Slice
	return r.elem.mayRepeat(seen, isRepeated || r.kind != reflect.Pointer) ||
		slices.ContainsFunc(r.fields, func(f routeField) bool { return f.mayRepeat(seen, isRepeated) })
}

// leadsTo reports whether p matches, or a part that the codec itself encodes.
func (p *plan) leadsTo(matches func(*plan) bool) bool {
	seen := map[*plan]bool{}
	for queue := []*plan{p}; len(queue) > 0; queue = queue[1:] {
		if p := queue[0]; !seen[p] {
			if seen[p] = true; matches(p) {
				return true
			}
			if !p.isOwn {
				queue = append(queue, p.children()...)
			}
		}
	}
	return false
}

// A sliceScan finds the slices that occur more than once in a value.
type sliceScan struct {
	// linked is as in a sharing. entriesOf returns the entries to visit of any other collection. If
	// it is nil, no entry is a region of its own.
	linked    linked
	entriesOf func(Collection) func(yield func(key, value reflect.Value) bool)

	seen addressSet
	// suspects contains the values at an address that the first pass has met twice.
	suspects map[memoryID]*occurrences
	// recent caches some of them, because a constant may occur in each entry.
	recent [4]*occurrences
	// isCounting is true in the second pass, which lists the shared slices in repeated.
	isCounting bool
	repeated   []memoryID

	region region
	frozenEntries
}

type occurrences struct {
	id    memoryID
	count int
	// regions lists the regions of the occurrences, but not many more than slicePinsMax.
	regions []region
}

// find returns the shared slices of an addressable value. They are valid until the next call.
func (s *sliceScan) find(r *sliceRoute, v reflect.Value) []memoryID {
	s.seen.reset()
	s.suspects, s.repeated = nil, s.repeated[:0]
	clear(s.recent[:])
	for _, s.isCounting = range [...]bool{false, true} {
		if r != nil && (!s.isCounting || s.suspects != nil) {
			s.frozenEntries = frozenEntries{}
			s.value(r, v.Addr().UnsafePointer(), 0)
		}
	}
	return s.repeated
}

// meet records an occurrence of a value, and reports whether the pass has to visit its parts.
func (s *sliceScan) meet(id memoryID) bool {
	if !s.isCounting && s.seen.add(uintptr(id.address)) {
		return true
	}
	o := s.suspect(id)
	switch {
	case o == nil && !s.isCounting:
		if s.suspects == nil {
			s.suspects = map[memoryID]*occurrences{}
		}
		s.suspects[id] = &occurrences{id: id}
		return true
	case o == nil || !s.isCounting:
		return o == nil
	}
	if o.count++; o.count == 2 && id.length > 0 {
		s.repeated = append(s.repeated, id)
	}
	if n := len(o.regions); n == 0 || n <= slicePinsMax && o.regions[n-1] != s.region {
		o.regions = append(o.regions, s.region)
	}
	return o.count == 1
}

// suspect returns s.suspects[id].
func (s *sliceScan) suspect(id memoryID) *occurrences {
	slot := &s.recent[(uintptr(id.address)/(2*wordBytes)+uintptr(id.length))%uintptr(len(s.recent))]
	if *slot != nil && (*slot).id == id {
		return *slot
	}
	o := s.suspects[id]
	if o != nil {
		*slot = o
	}
	return o
}

// value visits the value at an address. depth counts the references that lead to it.
func (s *sliceScan) value(r *sliceRoute, at unsafe.Pointer, depth int) {
	switch {
	case depth > 2*writtenDepthMax: // the encoder fails long before
	case r.kind == reflect.Slice:
		slice := *(*[]byte)(at)
		data := unsafe.Pointer(unsafe.SliceData(slice))
		if len(slice) > 0 && s.meet(memoryID{data, len(slice), r.id}) {
			s.elements(r, data, len(slice), depth+1)
		}
	case r.kind == reflect.Array:
		s.elements(r, at, r.t.Len(), depth)
	case r.elem == nil:
		for _, f := range r.fields {
			s.value(f.sliceRoute, unsafe.Add(at, f.offset), depth)
		}
	case *(*unsafe.Pointer)(at) == nil || !s.meet(memoryID{*(*unsafe.Pointer)(at), -1, r.id}):
	case r.kind == reflect.Pointer:
		s.value(r.elem, *(*unsafe.Pointer)(at), depth+1)
	case r.kind == reflect.Map:
		s.entries(r, reflect.NewAt(r.t, at).Elem(), depth+1)
	default:
		s.collection(r, slotOf(reflect.NewAt(r.t, at).Elem()).filled(), depth+1)
	}
}

func (s *sliceScan) elements(r *sliceRoute, data unsafe.Pointer, length, depth int) {
	for i := 0; i < length && r.elem != nil; i++ {
		s.value(r.elem, unsafe.Add(data, uintptr(i)*r.elemBytes), depth)
	}
}

func (s *sliceScan) entries(r *sliceRoute, m reflect.Value, depth int) {
	pointer := reflect.New(r.elem.t)
	value := pointer.Elem()
	for iter := m.MapRange(); iter.Next(); {
		value.SetIterValue(iter)
		s.value(r.elem, pointer.UnsafePointer(), depth)
	}
}

func (s *sliceScan) collection(r *sliceRoute, c Collection, depth int) {
	if c == nil {
		return
	}
	outer, entries := s.region, c.Entries
	isFrozen := s.entriesOf != nil && outer == 0 && s.linked[r.t] == notLinked
	if isFrozen {
		entries = s.entriesOf(c)
		s.begin(c, r.plan, entries)
	}
	entries(func(_, value reflect.Value) bool {
		if isFrozen {
			s.region = s.next()
		}
		s.value(r.elem, value.Addr().UnsafePointer(), depth)
		return true
	})
	s.region = outer
}

// An addressSet is a set of addresses, which does not distinguish those within one word.
type addressSet struct {
	// few contains the first addresses, because most values have no more.
	few      [16]uintptr
	fewCount int
	// pages contains a bit for each word. The page at lastStart was used last.
	pages     map[uintptr]*addressPage
	last      *addressPage
	lastStart uintptr
}

const wordBytes, addressPageBytes = 8, 32 << 10

type addressPage [addressPageBytes / wordBytes / 64]uint64

func (s *addressSet) reset() { s.fewCount, s.pages, s.last = 0, nil, nil }

// add adds an address, and reports whether it is new.
func (s *addressSet) add(address uintptr) bool {
	if s.pages == nil {
		if slices.Contains(s.few[:s.fewCount], address) {
			return false
		}
		if s.fewCount < len(s.few) {
			s.few[s.fewCount] = address
			s.fewCount++
			return true
		}
		s.pages = map[uintptr]*addressPage{}
		for _, earlier := range s.few {
			s.add(earlier)
		}
	}
	if start := address &^ (addressPageBytes - 1); s.last == nil || start != s.lastStart {
		if s.last, s.lastStart = s.pages[start], start; s.last == nil {
			s.last = new(addressPage)
			s.pages[start] = s.last
		}
	}
	word := address % addressPageBytes / wordBytes
	bits, bit := &s.last[word/64], uint64(1)<<(word%64)
	isNew := *bits&bit == 0
	*bits |= bit
	return isNew
}
