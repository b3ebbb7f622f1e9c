package codec

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
)

// sharing decides how a snapshot keeps the references that two regions of a state share: it merges
// the regions, so that labels can connect the references.
type sharing struct {
	// linked lists the collections that are encoded at once.
	linked linked
	// pinned lists the entries of other collections that are encoded at once.
	pinned pins
	// byFields lists the types that are written field by field, without their methods, and without
	// flattening.
	byFields map[reflect.Type]bool
	// slices lists the slices that occur more than once in the parts that are encoded at once.
	slices []memoryID
}

// errMerged ends a pass that has merged two regions.
var errMerged = errors.New("two regions were merged")

// errInnerPointer matches the error for a pointer to a field or an element. No form can store one.
var errInnerPointer = errors.New("a restored state would have a separate copy: store an index or " +
	"a key in place of the pointer, or point to a copy")

// findSharing returns how a snapshot can keep all aliases of a state, or an error with the paths of
// an alias that it cannot keep. It looks at the value only if the type allows such aliases.
//
// found is as in [Settings.Capture]. If it is not nil, the caller has exclusive access, and the
// next scan may skip the entries that no command has touched since this one. Only a command that
// gets an entry can share its references, because a collection that a cache can reach is linked.
// Pinning an entry needs exclusive access, too.
func findSharing(p *plan, v reflect.Value, found func(Collection)) (sharing, error) {
	return scanState(p, v, found, p.mayAlias())
}

// scanState is findSharing, but looks only at the slices unless followsPointers is true.
func scanState(
	p *plan, v reflect.Value, found func(Collection), followsPointers bool,
) (s sharing, err error) {
	var trackers []touchTracker
	if s.linked = linkedIn(p); followsPointers {
		if s, trackers, err = findAliases(p, v, found != nil); err != nil {
			return s, err
		}
	}
	trackers = append(trackers, s.addSlices(p, v, found != nil)...)
	if !s.linksEntries(p) && len(s.byFields) == 0 {
		for _, tracker := range trackers {
			found(tracker)
			tracker.ResetTouched()
			for _, entry := range s.pinned[tracker] {
				tracker.Touch(entry.key)
			}
		}
	}
	return s, nil
}

// findAliases returns the sharing for the pointers and maps of a state, and the collections of
// which it has scanned only the touched entries.
func findAliases(p *plan, v reflect.Value, isExclusive bool) (sharing, []touchTracker, error) {
	f := aliasFinder{aliasScan: newAliasScan(true), root: typedValue{p, v}, mayPin: isExclusive}
	defer f.release()
	f.skipsUntouched = isExclusive
	err := f.mergeRegions()
	if err == nil {
		err = f.checkInnerPointers()
	}
	return f.sharing, f.trackers, err
}

// linksEntries reports whether a scan has linked a collection that the type p alone does not link.
func (s sharing) linksEntries(p *plan) bool { return len(s.linked) > len(linkedIn(p)) }

// canFreeze reports whether the entries of a state's copy-on-write collections share no reference
// with a different region, except for the entries that it returns. Otherwise a command that takes
// an entry would split that reference.
func canFreeze(p *plan, v reflect.Value, found func(Collection)) (except pins, ok bool) {
	if linkedIn(p).has(linkedByCaches) {
		return nil, false
	}
	mayShareEntries := p.mayAlias() && p.mayShareEntries()
	if r := routeOf(p); !mayShareEntries && (r == nil || !r.hasCollections) {
		return nil, true
	}
	s, err := scanState(p, v, found, mayShareEntries)
	return s.pinned, err == nil && !s.linksEntries(p)
}

// allowsAliases reports whether the type of a state allows an alias that labels alone do not keep.
func (p *plan) allowsAliases() bool {
	return p.mayShareEntries() || p.holdsOwners() || len(p.innerTargets()) > 0
}

func (p *plan) mayShareEntries() bool {
	static := linkedIn(p)
	return p.anyPart(func(p *plan) bool {
		return p.form == formCollection && static[p.t] == notLinked && p.elem.holdsReferences()
	})
}

// findInnerTargets returns the types that occur both behind a pointer, and as a field or an
// element.
func (p *plan) findInnerTargets() (types []reflect.Type) {
	var targets []reflect.Type
	isInner, hasInterface := map[reflect.Type]bool{}, false
	p.anyPart(func(p *plan) bool {
		switch {
		case p.kind == reflect.Pointer && p.isReference():
			targets = append(targets, p.elem.t)
		case p.kind == reflect.Slice || p.kind == reflect.Array:
			isInner[p.elem.t] = true
		}
		for _, m := range p.anatomy().members {
			isInner[m.plan.t] = true
		}
		hasInterface = hasInterface || p.kind == reflect.Interface
		return false
	})
	if hasInterface { // it may contain a pointer to any type
		return slices.Collect(maps.Keys(isInner))
	}
	return slices.DeleteFunc(targets, func(t reflect.Type) bool { return !isInner[t] })
}

// An aliasFinder scans a whole state.
type aliasFinder struct {
	*aliasScan
	root typedValue
	// globals contains the targets that unmarshal methods find outside the state, like a currency in
	// a table of the program.
	globals map[location]bool
	// pointees lists the root's inner targets to which the state has a pointer.
	pointees []reflect.Type
	// toPin contains the regions of the entries that the current pass has found to share a reference.
	toPin  map[region]bool
	mayPin bool
}

func (f *aliasFinder) mergeRegions() error {
	f.linked, f.globals = linkedIn(f.root.plan), map[location]bool{}
	var shared location
	candidates := f.root.plan.innerTargets()
	f.onReference = func(p *plan, target location, first region, isRepeated bool) error {
		if p.kind == reflect.Pointer && len(f.pointees) < len(candidates) &&
			slices.Contains(candidates, p.elem.t) && !slices.Contains(f.pointees, p.elem.t) {
			f.pointees = append(f.pointees, p.elem.t)
		}
		if !isRepeated || first == f.region {
			return nil
		}
		shared = target
		return f.merge(p, target, first)
	}
	err := errMerged
	for err == errMerged {
		clear(f.visits)
		f.toPin = map[region]bool{}
		err = f.run(f.root.plan, f.root.value, 0)
	}
	if err == nil {
		f.pinned = f.pin(f.toPin, nil)
	}
	if errors.Is(err, errSplit) {
		path := f.path()
		return fmt.Errorf("%s is also in %s, and %w", path,
			f.pathTo(f.root.plan, f.root.value, shared, path), err)
	}
	return f.wrap("encoding", err)
}

var errSplit = errors.New("a restored state would have two copies: refer to the value by a key, " +
	"or give each place its own copy, or tag a field `raftactor:\"cache\"` if the program " +
	"recomputes it")

// merge handles a reference of the current region that also occurs in the region first.
func (f *aliasFinder) merge(p *plan, target location, first region) error {
	if first >= 0 && f.region >= 0 {
		if !f.mayPin || len(f.toPin) >= pinnedMax || !f.canPin(first) || !f.canPin(f.region) {
			return f.link(p.t)
		}
		f.toPin[first], f.toPin[f.region] = true, true
		return nil
	}
	owner := f.owner(min(first, f.region))
	if p.isValuePointer() || f.isGlobal(owner, target) {
		return nil
	}
	if owner.plan.isOwn && (!owner.plan.isOpen || owner.plan.hasOwnGraph()) {
		return fmt.Errorf("only the methods of %v can encode it, so %w", owner.plan.t, errSplit)
	}
	if f.byFields == nil {
		f.byFields = map[reflect.Type]bool{}
	}
	f.byFields[owner.plan.t] = true
	return errMerged
}

// link links all collections that may contain a reference of a type.
func (f *aliasFinder) link(reference reflect.Type) error {
	before := len(f.linked)
	f.linked = maps.Clone(f.linked)
	f.root.plan.anyPart(func(p *plan) bool {
		if p.form == formCollection && Contains(p.elem.t, reference) {
			f.linked[p.t] = linkedByPointers
		}
		return false
	})
	if len(f.linked) == before {
		return errSplit
	}
	return errMerged
}

// isValuePointer reports whether a type points to a time or a number, which programs share without
// changing it.
func (p *plan) isValuePointer() bool {
	return p.kind == reflect.Pointer && p.elem.form != formMessage &&
		p.elem.anatomy().nature != natureParts
}

// isGlobal reports whether the methods of a value restore its reference to the very same target.
func (f *aliasFinder) isGlobal(owner typedValue, target location) bool {
	if !f.globals[target] && owner.plan.unmarshals() {
		restored := reflect.New(owner.plan.t).Elem()
		data, err := appendOwn(nil, owner.plan, owner.value, false)
		if err == nil && decodeJSON(data, owner.plan, restored, stateRules) == nil {
			_, f.globals[target] = referencesIn(typedValue{owner.plan, restored})[target]
		}
	}
	return f.globals[target]
}

// referencesIn returns the targets of the references in a value.
func referencesIn(v typedValue) map[location]visit {
	s := newAliasScan(false)
	_ = s.run(v.plan, v.value, -1) // the scan of the whole state reports the error
	return s.visits
}

// checkInnerPointers returns an error if a pointer leads to a field or an element. It accepts a
// pointer within a value that its own methods encode, because checkRestored covers that value.
func (f *aliasFinder) checkInnerPointers() error {
	if len(f.pointees) == 0 {
		return nil
	}
	var inner location
	var scanned region
	var ownReferences map[location]visit
	f.onReference, f.innerTypes, f.mayBeInner = nil, f.pointees, map[*plan]bool{}
	f.onInner = func(target location, from region) error {
		if from < 0 && f.region < 0 && f.owner(f.region).plan.isOwn {
			if scanned != f.region {
				scanned, ownReferences = f.region, referencesIn(f.owner(f.region))
			}
			if _, ok := ownReferences[target]; ok {
				return nil
			}
		}
		inner = target
		return errInnerPointer
	}
	err := f.run(f.root.plan, f.root.value, 0)
	if path := f.path(); err == errInnerPointer {
		return fmt.Errorf("%s points to %s, and %w", f.pathTo(f.root.plan, f.root.value, inner, ""),
			path, err)
	}
	return f.wrap("encoding", err)
}

// An aliasCount counts the aliases within a value that methods or a Codec encode as a whole.
type aliasCount struct {
	// repeated counts the further occurrences of references, and inner the pointers to fields and
	// elements. The paths lead to the first of each.
	repeated, inner         int
	repeatedPath, innerPath string
}

func countAliases(p *plan, v reflect.Value) (c aliasCount, err error) {
	if !p.holdsReferences() {
		return c, nil
	}
	s, hasPointers := newAliasScan(false), false
	s.onReference = func(p *plan, _ location, _ region, isRepeated bool) error {
		hasPointers = hasPointers || p.kind == reflect.Pointer
		if isRepeated && !p.isValuePointer() {
			if c.repeated++; c.repeated == 1 {
				c.repeatedPath = s.path()
			}
		}
		return nil
	}
	if err = s.run(p, v, -1); err != nil || !hasPointers || len(p.innerTargets()) == 0 {
		return c, err
	}
	s.onReference, s.innerTypes, s.mayBeInner = nil, p.innerTargets(), map[*plan]bool{}
	s.onInner = func(location, region) error {
		if c.inner++; c.inner == 1 {
			c.innerPath = s.path()
		}
		return nil
	}
	return c, s.run(p, v, -1)
}

// checkKept returns an error if a restored value has fewer aliases than its original, which has c.
func (c aliasCount) checkKept(p *plan, restored reflect.Value) error {
	if c.repeated == 0 && c.inner == 0 {
		return nil
	}
	after, err := countAliases(p, restored)
	switch {
	case err != nil:
		return err
	case after.inner < c.inner:
		return fmt.Errorf("a pointer leads to a part such as %s, and %w", c.innerPath, errInnerPointer)
	case after.repeated < c.repeated:
		return fmt.Errorf("a value such as %s is in two places, and %w", c.repeatedPath, errSplit)
	}
	return nil
}
