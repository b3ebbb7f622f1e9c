package codec

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"
)

// A container is a type of another module that hides the program's values, like an ordered map. Its
// elements are the values of the program's types within it, and the values in its empty interfaces.
//
// A fingerprint compares a container by its encoding, which does not show what that encoding omits.
// Nor can it compare the memory, because a tree may come back in a different shape, and a buffer
// may still contain removed elements. But whatever the layout, each element of a restored container
// must also occur in the original. A violation is a flaw (flaw.go).

// hiding describes what the values of a type may hide from a fingerprint.
type hiding struct {
	isContainer bool
	// hasContainers and hasTimeKeys are true if a value may contain a container, or a map with a time
	// in its keys. hasReferences is true if the elements of a container may have pointers or maps.
	hasContainers, hasTimeKeys, hasReferences bool
	// typeFlaw caches the result of TypeFlaw for a state.
	typeFlaw func() error
}

var hidings sync.Map // *plan to *hiding

func hidingOf(p *plan) *hiding {
	if h, ok := hidings.Load(p); ok {
		return h.(*hiding)
	}
	h := &hiding{
		isContainer: len(elementTypes(p)) > 0,
		typeFlaw:    sync.OnceValue(func() error { return TypeFlaw(p.t, "state") }),
	}
	p.anyPart(func(part *plan) bool {
		for _, element := range elementTypes(part) {
			h.hasContainers = true
			h.hasReferences = h.hasReferences || !element.isAny() && element.holdsReferences()
		}
		return false
	})
	h.hasTimeKeys = reaches(p.t, func(t reflect.Type) bool {
		return t.Kind() == reflect.Map && Contains(t.Key(), reflect.TypeFor[time.Time]())
	})
	hidings.Store(p, h)
	return h
}

// elementTypes returns the types of the elements of a container, and nil for any other type.
func elementTypes(p *plan) (elements []*plan) {
	if a := p.anatomy(); a.nature != natureSealed && (!a.hasSecrets || a.standard != nil) {
		return nil
	}
	seen := []reflect.Type{p.t}
	for queue := []*plan{p}; len(queue) > 0; queue = queue[1:] {
		inner := queue[0].internalFields()
		for _, part := range []*plan{queue[0].key, queue[0].elem} {
			if part != nil {
				inner = append(inner, member{plan: part})
			}
		}
		for _, m := range inner {
			if slices.Contains(seen, m.plan.t) {
				continue
			}
			if seen = append(seen, m.plan.t); m.plan.isElement() {
				elements = append(elements, m.plan)
			} else {
				queue = append(queue, m.plan)
			}
		}
	}
	return elements
}

// isElement reports whether a part of a container is an element, and not its own structure.
func (p *plan) isElement() bool {
	t := pointedAt(p.t)
	return p.isAny() || t.PkgPath() != "" && isOfProgram(t.PkgPath()) && !p.isBare && t.Size() > 0
}

func (p *plan) isAny() bool { return p.kind == reflect.Interface && p.t.NumMethod() == 0 }

// internalFields returns the fields of a struct within a container that may lead to an element.
// Other goroutines may write to the types of package sync, so it omits their fields.
func (p *plan) internalFields() (all []member) {
	root, _, _ := strings.Cut(p.t.PkgPath(), "/")
	if p.kind != reflect.Struct || p.form != formKind || root == "sync" || isImmutable(p.t) {
		return nil
	}
	for f := range p.t.Fields() {
		if f.Name != "_" && f.Type.Size() > 0 && !isScalar(f.Type.Kind()) {
			all = append(all, member{index: f.Index[0], plan: planOf(f.Type)})
		}
	}
	return all
}

// reached is a value that an exploration has reached.
type reached struct {
	typedValue
	// container is the innermost container around the value, or nil. isInternal is true if the value
	// is a part of its structure, and isElement if it is one of its elements.
	container             *plan
	isInternal, isElement bool
	// owner numbers the outermost value around it that its own methods encode, from 1 on.
	owner int
	// isRebuilt is true if the methods of an element restore the value. They may take it from a table
	// of the program.
	isRebuilt bool
}

// isShareable reports whether the value is a pointer or a map that a restore must not split.
func (s *reached) isShareable() bool {
	p := s.plan
	if s.isInternal || s.isRebuilt || !p.isReference() || p.form == formCollection {
		return false
	}
	if p.kind == reflect.Map {
		return s.value.Len() > 0
	}
	return !s.value.IsNil() && (!p.isValuePointer() || hidingOf(p.elem).isContainer)
}

// An exploration visits the parts of a value, including those within containers. It follows each
// reference once, and needs no deep stack for a linked list.
type exploration struct {
	pending []reached
	seen    map[reference]bool
	fields  map[*plan][]member // caches internalFields
	owners  int
}

func explore(root typedValue, visit func(*reached)) {
	x := exploration{
		pending: []reached{{typedValue: root}}, seen: map[reference]bool{}, fields: map[*plan][]member{},
	}
	var s reached
	for len(x.pending) > 0 {
		s, x.pending = x.pending[len(x.pending)-1], x.pending[:len(x.pending)-1]
		if s.isElement = s.isInternal && s.plan.isElement() && !holdsNode(s.value); s.isElement {
			s.isInternal = false
		}
		visit(&s)
		if id := referenceOf(s.value); id.t == nil || !x.seen[id] {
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
	p := planOf(pointedAt(v.Elem().Type()))
	return p.anatomy().isForeign && !p.isOwn
}

// descend adds the parts of a value to x.pending.
func (x *exploration) descend(s reached) {
	p, v := s.plan, s.value
	if s.owner == 0 && p.isOwn {
		x.owners++
		s.owner = x.owners
	}
	switch {
	case s.isInternal:
	case hidingOf(p).isContainer:
		s.container, s.isInternal = p, true
	case p.anatomy().nature != natureParts:
		return
	case s.container != nil && p.isOwn:
		s.isRebuilt = true
	}
	add := func(p *plan, v reflect.Value) {
		if s.typedValue = (typedValue{p, v}); !p.isBare {
			x.pending = append(x.pending, s)
		}
	}
	addEntry := func(key, value reflect.Value) bool {
		add(p.key, addressable(key))
		add(p.elem, addressable(value))
		return true
	}
	switch {
	case p.form == formCollection:
		if c := slotOf(v).filled(); c != nil {
			c.Entries(addEntry)
		}
	case p.kind == reflect.Struct:
		for _, m := range x.fieldsOf(p, s.isInternal) {
			add(m.plan, fieldOf(v, m.index))
		}
	case p.kind == reflect.Slice || p.kind == reflect.Array:
		for i := 0; i < v.Len() && !p.elem.isBare; i++ {
			add(p.elem, v.Index(i))
		}
	case p.kind == reflect.Map:
		v.Seq2()(addEntry)
	case isImmutable(p.t) || v.IsZero():
	case p.kind == reflect.Pointer:
		add(p.elem, v.Elem())
	case p.kind == reflect.Interface && (p.isAny() || !s.isInternal):
		add(planOf(v.Elem().Type()), addressable(v.Elem()))
	}
}

func (x *exploration) fieldsOf(p *plan, isInternal bool) []member {
	if !isInternal {
		return p.anatomy().members
	}
	if _, ok := x.fields[p]; !ok {
		x.fields[p] = p.internalFields()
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
	references map[reference]bool
	// keyZones contains the zones of the times in the keys of maps, and heldZones the zones that the
	// value stores by themselves.
	keyZones, heldZones map[*time.Location]bool
}

func contentsOf(v typedValue) contents {
	c := contents{
		elements: map[uint64]reached{}, references: map[reference]bool{},
		keyZones: map[*time.Location]bool{}, heldZones: map[*time.Location]bool{},
	}
	explore(v, func(s *reached) {
		if s.container != nil && s.isShareable() {
			c.references[referenceOf(s.value)] = true
		}
		if s.isElement || s.isInternal && s.plan.isAny() {
			c.isFilled = c.isFilled || !s.value.IsZero()
		}
		if s.isElement {
			c.elements[fingerprint(s.plan, s.value)] = *s
		}
		if s.plan.t == reflect.TypeFor[*time.Location]() {
			c.heldZones[*pointerTo[*time.Location](s.value)] = true
		}
		if s.plan.kind == reflect.Map && s.plan.key.hasTimes && !s.plan.key.isAny() {
			for key := range s.value.Seq() {
				eachTime(addressable(key), func(t time.Time) { c.keyZones[t.Location()] = true })
			}
		}
	})
	delete(c.elements, 0)
	return c
}

// inspectOwn records a flaw if data, which the methods of v have written, does not restore what v
// hides from a fingerprint.
func (e *encoder) inspectOwn(p *plan, v reflect.Value, data []byte) {
	if !e.flaws.isSearching() {
		return
	}
	if h := hidingOf(p); !h.hasContainers && !h.hasTimeKeys {
		return
	}
	again := reflect.New(p.t).Elem()
	if decodeJSON(data, p, again, stateRules) != nil {
		return // checkOwn reports that
	}
	if err := contentsOf(typedValue{p, v}).checkKept(contentsOf(typedValue{p, again})); err != nil {
		e.flaws.add(fmt.Errorf("%s: %w", e.path(), err))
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
		if _, ok := c.elements[sum]; ok || sum != fingerprint(s.plan, s.value) { // see hasChanged
			continue
		}
		if s.plan.isAny() {
			return fmt.Errorf("%v restores an element as a %v that it did not contain: use a "+
				"container with a type parameter, a slice or a map", s.container.t, s.value.Elem().Type())
		}
		return fmt.Errorf("a %v in %v comes back changed: let JSON restore all of its fields%s",
			s.plan.t, s.container.t, orTag)
	}
	if len(restored.references) > len(c.references) {
		return fmt.Errorf("the elements of a container share a pointer or a map, and %w", errSplit)
	}
	return nil
}

// findHiddenSplit returns a flaw if an element of a container shares a pointer or a map with a part
// of the state that is encoded separately. No label can reach into the container.
func findHiddenSplit(p *plan, v reflect.Value) (flaw error) {
	if !hidingOf(p).hasReferences {
		return nil
	}
	type holder struct {
		owner     int
		container *plan
	}
	holders := map[reference]holder{}
	explore(typedValue{p, v}, func(s *reached) {
		if flaw != nil || !s.isShareable() {
			return
		}
		id := referenceOf(s.value)
		first, ok := holders[id]
		if !ok || first.owner == s.owner && s.container != nil {
			holders[id] = holder{s.owner, s.container}
		} else if container := cmp.Or(first.container, s.container); container != nil &&
			first.owner != s.owner {
			flaw = fmt.Errorf("%s: a %v in %v is also outside of it, and %w", p.name, s.plan.t,
				container.t, errSplit)
		}
	})
	return flaw
}
