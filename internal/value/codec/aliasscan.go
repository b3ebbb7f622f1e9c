package codec

import (
	"errors"
	"reflect"
	"slices"
	"sync"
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
	return location(uint64(address) ^ scramble(uint64(reflect.ValueOf(t).Pointer())))
}

// targetOf returns the location to which a pointer, a map or a collection refers, or 0 for nil.
func targetOf(p *plan, v reflect.Value) location {
	switch id := identityOf(p, v); {
	case id.address == 0:
		return 0
	case p.kind == reflect.Pointer:
		return locate(p.elem.t, id.address)
	default:
		return locate(p.t, id.address)
	}
}

// A visit records where a scan has first met a reference, and the last pass that has followed it.
type visit struct {
	region region
	pass   int32
}

// An aliasScan walks over the references of a value. Each pass follows each reference once.
type aliasScan struct {
	trail
	sharing
	visits map[location]visit
	pass   int32

	region region
	frozenEntries
	// owners contains the value of each negative region, in the order -1, -2 and so on.
	owners []typedValue
	// postponed contains the references that were met below segmentDepthMax.
	postponed []postponedReference

	// skipsUntouched is true if the scan may omit the entries that shared nothing at the last scan,
	// and that no writer has touched since. trackers lists the collections of the current pass that
	// can omit them.
	skipsUntouched bool
	trackers       []touchTracker

	// onReference, if not nil, is called for each occurrence of a reference. first is the region of
	// the first occurrence.
	onReference func(p *plan, target location, first region, isRepeated bool) error
	// onInner, if not nil, is called for each field or element to which a pointer in the region from
	// refers. innerTypes lists the types for which that may be so.
	onInner    func(target location, from region) error
	innerTypes []reflect.Type
	mayBeInner map[*plan]bool
}

type postponedReference struct {
	typedValue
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
func (s *aliasScan) run(p *plan, v reflect.Value, r region) error {
	s.start(p.name, stateDepthMax)
	s.pass++
	s.region, s.owners, s.postponed = r, nil, nil
	s.trackers, s.frozenEntries = nil, frozenEntries{}
	if r < 0 {
		s.owners = []typedValue{{p, v}}
	}
	err := s.value(p, v)
	for i := 0; err == nil && i < len(s.postponed); i++ {
		next := s.postponed[i]
		s.root, s.region = p.name+"[...]", next.region
		err = s.value(next.plan, next.value)
	}
	return err
}

// concerns reports whether the current pass can find anything in a value.
func (s *aliasScan) concerns(p *plan) bool {
	if p.holdsReferences() || s.onInner == nil {
		return p.holdsReferences()
	}
	may, ok := s.mayBeInner[p]
	if !ok {
		may = p.anyPart(func(p *plan) bool { return slices.Contains(s.innerTypes, p.t) })
		s.mayBeInner[p] = may
	}
	return may
}

// child visits a value. isInner is true if the value lies within the memory of the current one.
func (s *aliasScan) child(at step, p *plan, v reflect.Value, isInner bool) error {
	if !s.concerns(p) {
		return nil
	}
	err := s.push(at)
	if err == nil && isInner && s.onInner != nil {
		err = s.inner(p, v)
	}
	switch {
	case err != nil:
	case len(s.steps) >= segmentDepthMax && p.canBeShared():
		s.postponed = append(s.postponed, postponedReference{typedValue{p, addressable(v)}, s.region})
	default:
		err = s.value(p, v)
	}
	if err == nil {
		s.pop()
	}
	return err
}

func (s *aliasScan) inner(p *plan, v reflect.Value) error {
	if !slices.Contains(s.innerTypes, p.t) {
		return nil
	}
	target := locate(p.t, v.UnsafeAddr())
	if first, ok := s.visits[target]; ok {
		return s.onInner(target, first.region)
	}
	return nil
}

func (s *aliasScan) value(p *plan, v reflect.Value) error {
	if p.isReference() || p.kind == reflect.Slice && p.isRecursive {
		if isNew, err := s.reference(p, v); !isNew || err != nil {
			return err
		}
	}
	if p.anatomy().nature != natureParts {
		return nil
	}
	if s.opensRegion(p) && (p.holdsReferences() || s.onInner != nil) {
		defer s.enter(p, v)()
	}
	switch {
	case p.form == formCollection:
		return s.collection(p, slotOf(v).filled())
	case p.kind == reflect.Struct:
		return s.members(p, v)
	case p.kind == reflect.Slice || p.kind == reflect.Array:
		return s.elements(p, v)
	case p.kind == reflect.Map:
		return s.entries(p, v)
	case p.kind == reflect.Pointer && !v.IsNil():
		if !p.elem.isReference() {
			return s.value(p.elem, v.Elem())
		}
		return s.child(step{index: -1}, p.elem, v.Elem(), false)
	case p.kind == reflect.Interface && !v.IsNil():
		return s.child(step{index: -1}, planOf(v.Elem().Type()), addressable(v.Elem()), false)
	}
	return nil
}

// reference records a reference, and reports whether the current pass has yet to follow it.
func (s *aliasScan) reference(p *plan, v reflect.Value) (isNew bool, err error) {
	target := targetOf(p, v)
	// Methods may restore pointers to their own value, as from the children of a tree to its root.
	if target == 0 || s.region < 0 && p.kind == reflect.Pointer && s.owner(s.region).isAt(target) {
		return false, nil
	}
	if p.kind == reflect.Slice { // recorded only to end a cycle
		target += location(scramble(uint64(v.Len())))
	}
	first, ok := s.visits[target]
	if !ok {
		first.region = s.region
	}
	if isNew = first.pass != s.pass; isNew {
		s.visits[target] = visit{first.region, s.pass}
	}
	if s.onReference != nil && p.kind != reflect.Slice {
		err = s.onReference(p, target, first.region, !isNew)
	}
	return isNew, err
}

func (v typedValue) isAt(target location) bool {
	return locate(v.plan.t, v.value.UnsafeAddr()) == target
}

func (s *aliasScan) opensRegion(p *plan) bool {
	return p.isOwn && s.region >= 0 && p.anatomy().nature == natureParts && !s.byFields[p.t]
}

// enter begins the negative region of a value.
func (s *aliasScan) enter(p *plan, v reflect.Value) (leave func()) {
	outer := s.region
	s.owners = append(s.owners, typedValue{p, v})
	s.region = -region(len(s.owners))
	return func() { s.region = outer }
}

func (s *aliasScan) owner(r region) typedValue { return s.owners[-r-1] }

func (s *aliasScan) members(p *plan, v reflect.Value) error {
	a := p.anatomy()
	for i := range a.members {
		m, outer := &a.members[i], s.region
		if !s.concerns(m.plan) {
			continue
		}
		if m.isFlattened && a.embedsPointer && outer >= 0 && !s.byFields[p.t] {
			s.enter(p, v)
		}
		if err := s.child(step{name: m.name}, m.plan, fieldOf(v, m.index), true); err != nil {
			return err
		}
		s.region = outer
	}
	if a.isList() {
		return s.elements(a.listed(v))
	}
	return nil
}

func (s *aliasScan) elements(p *plan, v reflect.Value) error {
	if !s.concerns(p.elem) {
		return nil
	}
	for i := range v.Len() {
		if err := s.child(step{index: i}, p.elem, v.Index(i), true); err != nil {
			return err
		}
	}
	return nil
}

func (s *aliasScan) entries(p *plan, v reflect.Value) error {
	if !s.concerns(p.elem) {
		return nil
	}
	key, value := reflect.New(p.key.t).Elem(), reflect.New(p.elem.t).Elem()
	for iter := v.MapRange(); iter.Next(); {
		key.SetIterKey(iter)
		value.SetIterValue(iter)
		if err := s.entry(p, key, value); err != nil {
			return err
		}
	}
	return nil
}

func (s *aliasScan) collection(p *plan, c Collection) (err error) {
	if c == nil || !s.concerns(p.elem) {
		return nil
	}
	outer := s.region
	isFrozen := outer == 0 && s.linked[p.t] == notLinked
	entries := c.Entries
	if tracker, ok := c.(touchTracker); ok && isFrozen && s.skipsUntouched {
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
			s.keepKeys()
		}
		return err == nil
	})
	s.region = outer
	return err
}

// entry visits the value of a map or a collection. The caller reuses the memory of value.
func (s *aliasScan) entry(p *plan, key, value reflect.Value) error {
	if p.elem.kind != reflect.Pointer && s.region >= 0 && p.elem.holdsOwners() {
		value = addressable(value) // owners keeps it
	}
	return s.child(step{key: key}, p.elem, value, false)
}

// mayOwnRegion reports whether a value may be, or contain, a negative region with references.
func (p *plan) mayOwnRegion() bool {
	return p.anyPart(func(p *plan) bool {
		a := p.anatomy()
		return a.embedsPointer || p.isOwn && a.nature == natureParts && p.holdsReferences()
	})
}

var errFound = errors.New("found")

// pathTo returns the path of a reference to a target, other than the path except.
func (s *aliasScan) pathTo(p *plan, v reflect.Value, target location, except string) string {
	s.onInner = nil
	s.onReference = func(_ *plan, found location, _ region, _ bool) error {
		if found == target && s.path() != except {
			return errFound
		}
		return nil
	}
	_ = s.run(p, v, 0)
	return s.path()
}
