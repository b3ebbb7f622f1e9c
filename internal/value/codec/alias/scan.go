package alias

import (
	"errors"
	"reflect"
	"slices"
	"sync"

	"example.com/raftactor/internal/value/codec/internal/digest"
	"example.com/raftactor/internal/value/codec/internal/trail"
	"example.com/raftactor/internal/value/codec/schema"
)

// A region is a part of a state that a snapshot encodes by itself, so that no label can connect it
// with a different region. A positive region is an entry of a copy-on-write collection. A negative
// region is a value that its own methods encode, or an embedded pointer that JSON flattens. Region
// 0 is the rest of the state.
type region int32

// A location identifies a value by its address and its type. It is a single number, because a scan
// stores one for each pointer of a state.
type location uint64

func locate(t reflect.Type, address uintptr) location {
	return location(uint64(address) ^ digest.Scramble(uint64(reflect.ValueOf(t).Pointer())))
}

// targetOf returns the location to which a pointer, a map or a collection refers, or 0 for nil.
func targetOf(p *schema.Plan, v reflect.Value) location {
	switch id := schema.IdentityOf(p, v); {
	case id.Address == 0:
		return 0
	case p.Kind == reflect.Pointer:
		return locate(p.Elem.Type, id.Address)
	default:
		return locate(p.Type, id.Address)
	}
}

// A visit records where a scan has first met a reference, and the last pass that has followed it.
type visit struct {
	region region
	pass   int32
}

// An aliasScan walks over the references of a value. Each pass follows each reference once.
type aliasScan struct {
	trail.Trail
	Sharing
	visits map[location]visit
	pass   int32

	region region
	frozenEntries
	// owners contains the value of each negative region, in the order -1, -2 and so on.
	owners []schema.Typed
	// postponed contains the references that were met below trail.SegmentDepthMax.
	postponed []postponedReference

	// skipsUntouched is true if the scan may omit the entries that shared nothing at the last scan,
	// and that no writer has touched since. trackers lists the collections of the current pass that
	// can omit them.
	skipsUntouched bool
	trackers       []schema.TouchTracker

	// onReference, if not nil, is called for each occurrence of a reference. first is the region of
	// the first occurrence.
	onReference func(p *schema.Plan, target location, first region, isRepeated bool) error
	// onInner, if not nil, is called for each field or element to which a pointer in the region from
	// refers. innerTypes lists the types for which that may be so.
	onInner    func(target location, from region) error
	innerTypes []reflect.Type
	mayBeInner map[*schema.Plan]bool
}

type postponedReference struct {
	schema.Typed
	region region
}

// The pool keeps the memory of visits between two scans of a large state.
var aliasScans = sync.Pool{New: func() any { return &aliasScan{visits: map[location]visit{}} }}

// newAliasScan returns a scan whose buffers suit a whole state, or else a small part.
func newAliasScan(isWhole bool) *aliasScan {
	if isWhole {
		return aliasScans.Get().(*aliasScan)
	}
	return &aliasScan{visits: map[location]visit{}}
}

func (s *aliasScan) release() {
	clear(s.visits)
	*s = aliasScan{visits: s.visits}
	aliasScans.Put(s)
}

// run makes a pass over a value that is in the region r.
func (s *aliasScan) run(p *schema.Plan, v reflect.Value, r region) error {
	s.Start(p.Name, trail.StateDepthMax)
	s.pass++
	s.region, s.owners, s.postponed = r, nil, nil
	s.trackers, s.frozenEntries = nil, frozenEntries{}
	if r < 0 {
		s.owners = []schema.Typed{{Plan: p, Value: v}}
	}
	err := s.value(p, v)
	for i := 0; err == nil && i < len(s.postponed); i++ {
		next := s.postponed[i]
		s.Root, s.region = p.Name+"[...]", next.region
		err = s.value(next.Plan, next.Value)
	}
	return err
}

// concerns reports whether the current pass can find anything in a value.
func (s *aliasScan) concerns(p *schema.Plan) bool {
	if p.HoldsReferences() || s.onInner == nil {
		return p.HoldsReferences()
	}
	may, ok := s.mayBeInner[p]
	if !ok {
		may = p.AnyPart(func(p *schema.Plan) bool { return slices.Contains(s.innerTypes, p.Type) })
		s.mayBeInner[p] = may
	}
	return may
}

// child visits a value. isInner is true if the value lies within the memory of the current one.
func (s *aliasScan) child(at trail.Step, p *schema.Plan, v reflect.Value, isInner bool) error {
	if !s.concerns(p) {
		return nil
	}
	err := s.Push(at)
	if err == nil && isInner && s.onInner != nil {
		err = s.inner(p, v)
	}
	switch {
	case err != nil:
	case len(s.Steps) >= trail.SegmentDepthMax && p.CanBeShared():
		later := schema.Typed{Plan: p, Value: schema.Addressable(v)}
		s.postponed = append(s.postponed, postponedReference{later, s.region})
	default:
		err = s.value(p, v)
	}
	if err == nil {
		s.Pop()
	}
	return err
}

func (s *aliasScan) inner(p *schema.Plan, v reflect.Value) error {
	if !slices.Contains(s.innerTypes, p.Type) {
		return nil
	}
	target := locate(p.Type, v.UnsafeAddr())
	if first, ok := s.visits[target]; ok {
		return s.onInner(target, first.region)
	}
	return nil
}

func (s *aliasScan) value(p *schema.Plan, v reflect.Value) error {
	if p.IsReference() || p.Kind == reflect.Slice && p.IsRecursive {
		if isNew, err := s.reference(p, v); !isNew || err != nil {
			return err
		}
	}
	if p.Anatomy().Nature != schema.NatureParts {
		return nil
	}
	if s.opensRegion(p) && (p.HoldsReferences() || s.onInner != nil) {
		defer s.enter(p, v)()
	}
	switch {
	case p.Form == schema.FormCollection:
		return s.collection(p, schema.SlotOf(v).Filled())
	case p.Kind == reflect.Struct:
		return s.members(p, v)
	case p.Kind == reflect.Slice || p.Kind == reflect.Array:
		return s.elements(p, v)
	case p.Kind == reflect.Map:
		return s.entries(p, v)
	case p.Kind == reflect.Pointer && !v.IsNil():
		if !p.Elem.IsReference() {
			return s.value(p.Elem, v.Elem())
		}
		return s.child(trail.Step{Index: -1}, p.Elem, v.Elem(), false)
	case p.Kind == reflect.Interface && !v.IsNil():
		inner := schema.Addressable(v.Elem())
		return s.child(trail.Step{Index: -1}, schema.PlanOf(inner.Type()), inner, false)
	}
	return nil
}

// reference records a reference, and reports whether the current pass has yet to follow it.
func (s *aliasScan) reference(p *schema.Plan, v reflect.Value) (isNew bool, err error) {
	target := targetOf(p, v)
	// Methods may restore pointers to their own value, as from the children of a tree to its root.
	if target == 0 || s.region < 0 && p.Kind == reflect.Pointer && isAt(s.owner(s.region), target) {
		return false, nil
	}
	if p.Kind == reflect.Slice { // recorded only to end a cycle
		target += location(digest.Scramble(uint64(v.Len())))
	}
	first, ok := s.visits[target]
	if !ok {
		first.region = s.region
	}
	if isNew = first.pass != s.pass; isNew {
		s.visits[target] = visit{first.region, s.pass}
	}
	if s.onReference != nil && p.Kind != reflect.Slice {
		err = s.onReference(p, target, first.region, !isNew)
	}
	return isNew, err
}

func isAt(v schema.Typed, target location) bool {
	return locate(v.Plan.Type, v.Value.UnsafeAddr()) == target
}

func (s *aliasScan) opensRegion(p *schema.Plan) bool {
	return p.IsOwn && s.region >= 0 && p.Anatomy().Nature == schema.NatureParts && !s.ByFields[p.Type]
}

// enter begins the negative region of a value.
func (s *aliasScan) enter(p *schema.Plan, v reflect.Value) (leave func()) {
	outer := s.region
	s.owners = append(s.owners, schema.Typed{Plan: p, Value: v})
	s.region = -region(len(s.owners))
	return func() { s.region = outer }
}

func (s *aliasScan) owner(r region) schema.Typed { return s.owners[-r-1] }

func (s *aliasScan) members(p *schema.Plan, v reflect.Value) error {
	a := p.Anatomy()
	for i := range a.Members {
		m, outer := &a.Members[i], s.region
		if !s.concerns(m.Plan) {
			continue
		}
		if m.IsFlattened && a.EmbedsPointer && outer >= 0 && !s.ByFields[p.Type] {
			s.enter(p, v)
		}
		field := schema.FieldOf(v, m.Index)
		if err := s.child(trail.Step{Name: m.Name}, m.Plan, field, true); err != nil {
			return err
		}
		s.region = outer
	}
	if a.IsList() {
		return s.elements(a.Listed(v))
	}
	return nil
}

func (s *aliasScan) elements(p *schema.Plan, v reflect.Value) error {
	if !s.concerns(p.Elem) {
		return nil
	}
	for i := range v.Len() {
		if err := s.child(trail.Step{Index: i}, p.Elem, v.Index(i), true); err != nil {
			return err
		}
	}
	return nil
}

func (s *aliasScan) entries(p *schema.Plan, v reflect.Value) error {
	if !s.concerns(p.Elem) {
		return nil
	}
	key, value := reflect.New(p.Key.Type).Elem(), reflect.New(p.Elem.Type).Elem()
	for iter := v.MapRange(); iter.Next(); {
		key.SetIterKey(iter)
		value.SetIterValue(iter)
		if err := s.entry(p, key, value); err != nil {
			return err
		}
	}
	return nil
}

func (s *aliasScan) collection(p *schema.Plan, c schema.Collection) (err error) {
	if c == nil || !s.concerns(p.Elem) {
		return nil
	}
	outer := s.region
	isFrozen := outer == 0 && s.Linked[p.Type] == NotLinked
	entries := c.Entries
	if tracker, ok := c.(schema.TouchTracker); ok && isFrozen && s.skipsUntouched {
		entries, s.trackers = tracker.Touched, append(s.trackers, tracker)
	}
	if isFrozen {
		s.begin(c, p, entries)
	}
	entries(func(key, value reflect.Value) bool {
		if isFrozen {
			s.region = s.next()
		}
		if err = s.entry(p, key, value); err != nil {
			s.KeepKeys()
		}
		return err == nil
	})
	s.region = outer
	return err
}

// entry visits the value of a map or a collection. The caller reuses the memory of value.
func (s *aliasScan) entry(p *schema.Plan, key, value reflect.Value) error {
	if p.Elem.Kind != reflect.Pointer && s.region >= 0 && HoldsOwners(p.Elem) {
		value = schema.Addressable(value) // owners keeps it
	}
	return s.child(trail.Step{Key: key}, p.Elem, value, false)
}

var ownerHolders = schema.NewCache[bool]()

// HoldsOwners reports whether a value may be, or contain, a negative region with references.
func HoldsOwners(p *schema.Plan) bool {
	return ownerHolders.Of(p, func(p *schema.Plan) bool {
		return p.AnyPart(func(p *schema.Plan) bool {
			a := p.Anatomy()
			return a.EmbedsPointer || p.IsOwn && a.Nature == schema.NatureParts && p.HoldsReferences()
		})
	})
}

var errFound = errors.New("found")

// pathTo returns the path of a reference to a target, other than the path except.
func (s *aliasScan) pathTo(p *schema.Plan, v reflect.Value, target location, except string) string {
	s.onInner = nil
	s.onReference = func(_ *schema.Plan, found location, _ region, _ bool) error {
		if found == target && s.Path() != except {
			return errFound
		}
		return nil
	}
	_ = s.run(p, v, 0)
	return s.Path()
}
