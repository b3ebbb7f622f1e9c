package alias

import (
	"reflect"
	"slices"
	"unsafe"

	"example.com/raftactor/internal/value/codec/internal/trail"
	"example.com/raftactor/internal/value/codec/schema"
)

// Almost each state has slices, and few share one. Commands wait for the scan that finds those, so
// it reads memory by offsets, and its first pass only sets a bit for each address. A second pass
// counts the occurrences of the slices whose bit was already set.

// A Route leads to the slices in a value that can get a label. Nil stands for a type
// without any. It is immutable.
type Route struct {
	*schema.Plan
	// id is the field t of the value's trail.MemoryID.
	id uintptr
	// elem is the route of the elements, which have elemBytes each.
	elem      *Route
	elemBytes uintptr
	fields    []routeField
	// hasCollections is true if a slice may be within a collection.
	hasCollections bool
}

type routeField struct {
	offset uintptr
	*Route
}

var routes = schema.NewCache[*Route]()

// RouteOf returns the route of a type, which may be nil.
func RouteOf(p *schema.Plan) *Route {
	return routes.Of(p, func(p *schema.Plan) *Route { return router{}.route(p) })
}

// A router holds the routes that are not complete yet.
type router map[*schema.Plan]*Route

func (made router) route(p *schema.Plan) *Route {
	if r, ok := made[p]; ok || !leadsTo(p, isSliceWithMemory) {
		return r
	}
	r := &Route{Plan: p, id: trail.TypeAddress(p.Type)}
	r.hasCollections = leadsTo(p, func(p *schema.Plan) bool {
		return p.Form == schema.FormCollection && leadsTo(p, isSliceWithMemory)
	})
	if made[p] = r; p.Kind == reflect.Slice {
		r.id = trail.TypeAddress(p.Elem.Type)
	}
	switch {
	case p.IsOwn:
	case p.Elem != nil:
		r.elem, r.elemBytes = made.route(p.Elem), p.Elem.Type.Size()
	default:
		for _, f := range p.Parts {
			if inner := made.route(f.Plan); inner != nil {
				r.fields = append(r.fields, routeField{p.Type.Field(f.Index[0]).Offset, inner})
			}
		}
	}
	return r
}

func isSliceWithMemory(p *schema.Plan) bool {
	return p.Kind == reflect.Slice && p.Elem.Type.Size() > 0
}

// MayRepeat reports whether a value may have two slices with elements of one type. isRepeated is
// true if the value itself may occur more than once.
func (r *Route) MayRepeat(seen map[uintptr]bool, isRepeated bool) bool {
	if r == nil {
		return false
	}
	if r.IsRecursive || r.Kind == reflect.Slice && (isRepeated || seen[r.id]) {
		return true
	}
	seen[r.id] = seen[r.id] || r.Kind == reflect.Slice
	return r.elem.MayRepeat(seen, isRepeated || r.Kind != reflect.Pointer) ||
		slices.ContainsFunc(r.fields, func(f routeField) bool { return f.MayRepeat(seen, isRepeated) })
}

// leadsTo reports whether p matches, or a part that the codec itself encodes.
func leadsTo(p *schema.Plan, matches func(*schema.Plan) bool) bool {
	seen := map[*schema.Plan]bool{}
	for queue := []*schema.Plan{p}; len(queue) > 0; queue = queue[1:] {
		if p := queue[0]; !seen[p] {
			if seen[p] = true; matches(p) {
				return true
			}
			if !p.IsOwn {
				queue = append(queue, p.Children()...)
			}
		}
	}
	return false
}

// A SliceScan finds the slices that occur more than once in a value.
type SliceScan struct {
	// linked is as in a sharing. entriesOf returns the entries to visit of any other collection. If
	// it is nil, no entry is a region of its own.
	linked    Linked
	entriesOf func(schema.Collection) func(yield func(key, value reflect.Value) bool)

	seen addressSet
	// suspects contains the values at an address that the first pass has met twice.
	suspects map[trail.MemoryID]*occurrences
	// recent caches some of them, because a constant may occur in each entry.
	recent [4]*occurrences
	// isCounting is true in the second pass, which lists the shared slices in repeated.
	isCounting bool
	repeated   []trail.MemoryID

	region region
	frozenEntries
}

type occurrences struct {
	id    trail.MemoryID
	route *Route
	count int
	// regions lists the regions of the occurrences, but not many more than slicePinsMax.
	regions []region
}

// Find returns the shared slices of an addressable value. They are valid until the next call.
func (s *SliceScan) Find(r *Route, v reflect.Value) []trail.MemoryID {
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
func (s *SliceScan) meet(r *Route, id trail.MemoryID) bool {
	if !s.isCounting && s.seen.add(uintptr(id.Address)) {
		return true
	}
	o := s.suspect(id)
	switch {
	case o == nil && !s.isCounting:
		if s.suspects == nil {
			s.suspects = map[trail.MemoryID]*occurrences{}
		}
		s.suspects[id] = &occurrences{id: id, route: r}
		return true
	case o == nil || !s.isCounting:
		return o == nil
	}
	if o.count++; o.count == 2 && id.Length > 0 {
		s.repeated = append(s.repeated, id)
	}
	if n := len(o.regions); n == 0 || n <= slicePinsMax && o.regions[n-1] != s.region {
		o.regions = append(o.regions, s.region)
	}
	return o.count == 1
}

// suspect returns s.suspects[id].
func (s *SliceScan) suspect(id trail.MemoryID) *occurrences {
	slot := &s.recent[(uintptr(id.Address)/(2*wordBytes)+uintptr(id.Length))%uintptr(len(s.recent))]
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
func (s *SliceScan) value(r *Route, at unsafe.Pointer, depth int) {
	switch {
	case depth > 2*trail.WrittenDepthMax: // the encoder fails long before
	case r.Kind == reflect.Slice:
		slice := *(*[]byte)(at)
		data := unsafe.Pointer(unsafe.SliceData(slice))
		if len(slice) > 0 && s.meet(r, trail.MemoryID{Address: data, Length: len(slice), Type: r.id}) {
			s.elements(r, data, len(slice), depth+1)
		}
	case r.Kind == reflect.Array:
		s.elements(r, at, r.Type.Len(), depth)
	case r.elem == nil:
		for _, f := range r.fields {
			s.value(f.Route, unsafe.Add(at, f.offset), depth)
		}
	case *(*unsafe.Pointer)(at) == nil ||
		!s.meet(r, trail.MemoryID{Address: *(*unsafe.Pointer)(at), Length: -1, Type: r.id}):
	case r.Kind == reflect.Pointer:
		s.value(r.elem, *(*unsafe.Pointer)(at), depth+1)
	case r.Kind == reflect.Map:
		s.entries(r, reflect.NewAt(r.Type, at).Elem(), depth+1)
	default:
		s.collection(r, schema.SlotOf(reflect.NewAt(r.Type, at).Elem()).Filled(), depth+1)
	}
}

func (s *SliceScan) elements(r *Route, data unsafe.Pointer, length, depth int) {
	for i := 0; i < length && r.elem != nil; i++ {
		s.value(r.elem, unsafe.Add(data, uintptr(i)*r.elemBytes), depth)
	}
}

func (s *SliceScan) entries(r *Route, m reflect.Value, depth int) {
	pointer := reflect.New(r.elem.Type)
	value := pointer.Elem()
	for iter := m.MapRange(); iter.Next(); {
		value.SetIterValue(iter)
		s.value(r.elem, pointer.UnsafePointer(), depth)
	}
}

func (s *SliceScan) collection(r *Route, c schema.Collection, depth int) {
	if c == nil {
		return
	}
	outer, entries := s.region, c.Entries
	isFrozen := s.entriesOf != nil && outer == 0 && s.linked[r.Type] == NotLinked
	if isFrozen {
		entries = s.entriesOf(c)
		s.begin(c, r.Plan, entries)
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
