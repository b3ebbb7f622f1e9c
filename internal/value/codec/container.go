package codec

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"sync"
	"time"

	"example.com/raftactor/internal/value/codec/alias"
	"example.com/raftactor/internal/value/codec/internal/trail"
	"example.com/raftactor/internal/value/codec/schema"
)

// A container is a type of another module that hides the program's values, like an ordered map. Its
// elements are the values of the program's types within it, the values in its empty interfaces, and
// the pointers, maps and times of its type arguments.
//
// A fingerprint compares a container by its encoding, which does not show what that encoding omits.
// Nor can it compare the memory, because a tree may come back in a different shape, and a buffer
// may still contain removed elements. But whatever the layout, each element of a restored container
// must also occur in the original. A violation is a flaw (flaw.go).

// hiding describes what the values of a type may hide from a fingerprint.
type hiding struct {
	// elements is nil unless the type is a container.
	elements []*schema.Plan
	// hasContainers and hasTimeKeys are true if a value may contain a container, or a map with a time
	// in its keys. hasReferences is true if the elements of a container may have pointers or maps.
	hasContainers, hasTimeKeys, hasReferences bool
	// typeFlaw caches the result of TypeFlaw for a state.
	typeFlaw func() error
}

var hidings = schema.NewCache[*hiding]()

func hidingOf(p *schema.Plan) *hiding { return hidings.Of(p, newHiding) }

func newHiding(p *schema.Plan) *hiding {
	h := &hiding{
		elements: schema.ElementTypes(p),
		typeFlaw: sync.OnceValue(func() error { return schema.TypeFlaw(p.Type, "state") }),
	}
	p.AnyPart(func(part *schema.Plan) bool {
		for _, element := range schema.ElementTypes(part) {
			h.hasContainers = true
			h.hasReferences = h.hasReferences || !element.IsAny() && element.HoldsReferences()
		}
		return false
	})
	h.hasTimeKeys = schema.Reaches(p.Type, func(t reflect.Type) bool {
		return t.Kind() == reflect.Map && schema.Contains(t.Key(), reflect.TypeFor[time.Time]())
	})
	return h
}

// reached is a value that an exploration has reached.
type reached struct {
	schema.Typed
	// container is the innermost container around the value, or nil. isInternal is true if the value
	// is a part of its structure, and isElement if it is one of its elements.
	container             *schema.Plan
	isInternal, isElement bool
	// owner numbers the outermost value around it that its own methods encode, from 1 on.
	owner int
	// isRebuilt is true if the methods of an element restore the value. They may take it from a table
	// of the program.
	isRebuilt bool
}

// isShareable reports whether the value is a pointer or a map that a restore must not split.
func (s *reached) isShareable() bool {
	p := s.Plan
	if s.isInternal || s.isRebuilt || !p.IsReference() || p.Form == schema.FormCollection {
		return false
	}
	if p.Kind == reflect.Map {
		return s.Value.Len() > 0
	}
	return !s.Value.IsNil() && (!p.IsValuePointer() || hidingOf(p.Elem).elements != nil)
}

// An exploration visits the parts of a value, including those within containers. It follows each
// reference once, and needs no deep stack for a linked list.
type exploration struct {
	pending []reached
	seen    map[trail.Reference]bool
	fields  map[*schema.Plan][]schema.Member // caches InternalFields
	owners  int
}

func explore(root schema.Typed, visit func(*reached)) {
	x := exploration{
		pending: []reached{{Typed: root}}, seen: map[trail.Reference]bool{},
		fields: map[*schema.Plan][]schema.Member{},
	}
	var s reached
	for len(x.pending) > 0 {
		s, x.pending = x.pending[len(x.pending)-1], x.pending[:len(x.pending)-1]
		s.isElement = s.isInternal && !holdsNode(s.Value) &&
			(s.Plan.IsElement() || slices.Contains(hidingOf(s.container).elements, s.Plan))
		if s.isElement {
			s.isInternal = false
		}
		visit(&s)
		if id := trail.ReferenceOf(s.Value); id.Type == nil || !x.seen[id] {
			x.seen[id] = true
			x.descend(s)
		}
	}
}

// holdsNode reports whether an interface contains a part of the container's structure, as the
// elements of a list.List do.
func holdsNode(v reflect.Value) bool {
	if v.Kind() != reflect.Interface || v.IsNil() {
		return false
	}
	p := schema.PlanOf(schema.PointedAt(v.Elem().Type()))
	return p.Anatomy().IsForeign && !p.IsOwn
}

// descend adds the parts of a value to x.pending.
func (x *exploration) descend(s reached) {
	p, v := s.Plan, s.Value
	if s.owner == 0 && p.IsOwn {
		x.owners++
		s.owner = x.owners
	}
	switch {
	case s.isInternal:
	case hidingOf(p).elements != nil:
		s.container, s.isInternal = p, true
	case p.Anatomy().Nature != schema.NatureParts:
		return
	case s.container != nil && p.IsOwn:
		s.isRebuilt = true
	}
	add := func(p *schema.Plan, v reflect.Value) {
		if s.Typed = (schema.Typed{Plan: p, Value: v}); !p.IsBare {
			x.pending = append(x.pending, s)
		}
	}
	addEntry := func(key, value reflect.Value) bool {
		add(p.Key, schema.Addressable(key))
		add(p.Elem, schema.Addressable(value))
		return true
	}
	switch {
	case p.Form == schema.FormCollection:
		if c := schema.SlotOf(v).Filled(); c != nil {
			c.Entries(addEntry)
		}
	case p.Kind == reflect.Struct:
		for _, m := range x.fieldsOf(p, s.isInternal) {
			add(m.Plan, schema.FieldOf(v, m.Index))
		}
	case p.Kind == reflect.Slice || p.Kind == reflect.Array:
		for i := 0; i < v.Len() && !p.Elem.IsBare; i++ {
			add(p.Elem, v.Index(i))
		}
	case p.Kind == reflect.Map:
		v.Seq2()(addEntry)
	case schema.IsImmutable(p.Type) || v.IsZero():
	case p.Kind == reflect.Pointer:
		add(p.Elem, v.Elem())
	case p.Kind == reflect.Interface && (p.IsAny() || !s.isInternal):
		add(schema.PlanOf(v.Elem().Type()), schema.Addressable(v.Elem()))
	}
}

func (x *exploration) fieldsOf(p *schema.Plan, isInternal bool) []schema.Member {
	if !isInternal {
		return p.Anatomy().Members
	}
	if _, ok := x.fields[p]; !ok {
		x.fields[p] = p.InternalFields()
	}
	return x.fields[p]
}

// contents lists what a value that its own methods encode hides from a fingerprint.
type contents struct {
	// elements contains the elements of its containers that are not zero, by their fingerprints.
	elements map[uint64]reached
	// isFilled is true if an element or an empty interface in a container is set.
	isFilled bool
	// references contains the pointers and maps of the elements.
	references map[trail.Reference]bool
	// keyZones contains the zones of the times in the keys of maps, and heldZones the zones that the
	// value stores by themselves.
	keyZones, heldZones map[*time.Location]bool
}

func contentsOf(v schema.Typed) contents {
	c := contents{
		elements: map[uint64]reached{}, references: map[trail.Reference]bool{},
		keyZones: map[*time.Location]bool{}, heldZones: map[*time.Location]bool{},
	}
	explore(v, func(s *reached) {
		if s.container != nil && s.isShareable() {
			c.references[trail.ReferenceOf(s.Value)] = true
		}
		if s.isElement || s.isInternal && s.Plan.IsAny() {
			c.isFilled = c.isFilled || !s.Value.IsZero()
		}
		if s.isElement {
			c.elements[comparer.Fingerprint(s.Plan, s.Value)] = *s
		}
		if s.Plan.Type == reflect.TypeFor[*time.Location]() {
			c.heldZones[*schema.PointerTo[*time.Location](s.Value)] = true
		}
		if s.Plan.Kind == reflect.Map && s.Plan.Key.HasTimes && !s.Plan.Key.IsAny() {
			for key := range s.Value.Seq() {
				eachTime(schema.Addressable(key), func(t time.Time) { c.keyZones[t.Location()] = true })
			}
		}
	})
	delete(c.elements, 0)
	return c
}

// inspectOwn records a flaw if data, which the methods of v have written, does not restore what v
// hides from a fingerprint.
func (e *encoder) inspectOwn(p *schema.Plan, v reflect.Value, data []byte) {
	if !e.flaws.isSearching() {
		return
	}
	if h := hidingOf(p); !h.hasContainers && !h.hasTimeKeys {
		return
	}
	again := reflect.New(p.Type).Elem()
	if decodeJSON(data, p, again, stateRules) != nil {
		return // checkOwn reports that
	}
	original := contentsOf(schema.Typed{Plan: p, Value: v})
	if err := original.checkKept(contentsOf(schema.Typed{Plan: p, Value: again})); err != nil {
		e.flaws.add(fmt.Errorf("%s: %w", e.Path(), err))
	}
}

// checkKept returns an error unless restored fits c, the contents of its original.
func (c contents) checkKept(restored contents) error {
	for zone := range restored.keyZones {
		if !c.keyZones[zone] && !restored.heldZones[zone] {
			return errZonedKey
		}
	}
	if !c.isFilled { // the restored elements can only be a cache of the decoding
		return nil
	}
	for sum, s := range restored.elements {
		// A fingerprint proves nothing if it is not repeatable.
		if _, ok := c.elements[sum]; ok || sum != comparer.Fingerprint(s.Plan, s.Value) {
			continue
		}
		if s.Plan.IsAny() {
			return fmt.Errorf("%v restores an element as a %v that it did not contain: use a "+
				"container with a type parameter, a slice or a map", s.container.Type, s.Value.Elem().Type())
		}
		return fmt.Errorf("a %v in %v comes back changed: let JSON restore all of its fields%s",
			s.Plan.Type, s.container.Type, schema.OrTag)
	}
	if len(restored.references) > len(c.references) {
		return fmt.Errorf("the elements of a container share a pointer or a map, and %w", alias.ErrSplit)
	}
	return nil
}

// findHiddenSplit returns a flaw if an element of a container shares a pointer or a map with a part
// of the state that is encoded separately. No label can reach into the container.
func findHiddenSplit(p *schema.Plan, v reflect.Value) (flaw error) {
	if !hidingOf(p).hasReferences {
		return nil
	}
	type keeper struct {
		owner     int
		container *schema.Plan
	}
	keepers := map[trail.Reference]keeper{}
	explore(schema.Typed{Plan: p, Value: v}, func(s *reached) {
		if flaw != nil || !s.isShareable() {
			return
		}
		id := trail.ReferenceOf(s.Value)
		first, ok := keepers[id]
		if !ok || first.owner == s.owner && s.container != nil {
			keepers[id] = keeper{s.owner, s.container}
		} else if container := cmp.Or(first.container, s.container); container != nil &&
			first.owner != s.owner {
			flaw = fmt.Errorf("%s: a %v in %v is also outside of it, and %w", p.Name, s.Plan.Type,
				container.Type, alias.ErrSplit)
		}
	})
	return flaw
}
