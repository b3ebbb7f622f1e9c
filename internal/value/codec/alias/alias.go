package alias

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"

	"example.com/raftactor/internal/value/codec/internal/trail"
	"example.com/raftactor/internal/value/codec/schema"
)

// Sharing decides how a snapshot keeps the references that two regions of a state share: it merges
// the regions, so that labels can connect the references.
type Sharing struct {
	// Linked lists the collections that are encoded at once.
	Linked Linked
	// Pinned lists the entries of other collections that are encoded at once.
	Pinned Pins
	// ByFields lists the types that are written field by field, without their methods, and without
	// flattening.
	ByFields map[reflect.Type]bool
	// Slices lists the slices that occur more than once in the parts that are encoded at once.
	Slices []trail.MemoryID
	// SplitSlices is nil, or the type of slices that are not kept across entries, although only few
	// entries share each.
	SplitSlices reflect.Type
}

// A RestoreFunc returns the copy of a value that its own methods make.
type RestoreFunc func(schema.Typed) (copied reflect.Value, ok bool)

// errMerged ends a pass that has merged two regions.
var errMerged = errors.New("two regions were merged")

// ErrInnerPointer matches the error for a pointer to a field or an element. No form can store one.
var ErrInnerPointer = errors.New("a restored state would have a separate copy: store an index or " +
	"a key in place of the pointer, or point to a copy")

// FindSharing returns how a snapshot can keep all aliases of a state, or an error with the paths of
// an alias that it cannot keep. It looks at the value only if the type allows such aliases.
//
// found is as in [Settings.Capture]. If it is not nil, the caller has exclusive access, and the
// next scan may skip the entries that no command has touched since this one. Only a command that
// gets an entry can share its references, because a collection that a cache can reach is linked.
// Pinning an entry needs exclusive access, too.
func FindSharing(
	p *schema.Plan, v reflect.Value, found func(schema.Collection), restore RestoreFunc,
) (Sharing, error) {
	return scanState(p, v, found, restore, MayAlias(p))
}

// scanState is FindSharing, but looks only at the slices unless followsPointers is true.
func scanState(
	p *schema.Plan, v reflect.Value, found func(schema.Collection), restore RestoreFunc,
	followsPointers bool,
) (s Sharing, err error) {
	var trackers []schema.TouchTracker
	if s.Linked = LinkedIn(p); followsPointers {
		s, trackers, err = findAliases(schema.Typed{Plan: p, Value: v}, restore, found != nil)
		if err != nil {
			return s, err
		}
	}
	trackers = append(trackers, s.AddSlices(p, v, found != nil)...)
	if !s.linksEntries(p) && len(s.ByFields) == 0 {
		for _, tracker := range trackers {
			found(tracker)
			tracker.ResetTouched()
			for _, entry := range s.Pinned[tracker] {
				tracker.Touch(entry.Key)
			}
		}
	}
	return s, nil
}

// findAliases returns the sharing for the pointers and maps of a state, and the collections of
// which it has scanned only the touched entries.
func findAliases(
	root schema.Typed, restore RestoreFunc, isExclusive bool,
) (Sharing, []schema.TouchTracker, error) {
	f := aliasFinder{aliasScan: newAliasScan(true), root: root, restore: restore, mayPin: isExclusive}
	defer f.release()
	f.skipsUntouched = isExclusive
	err := f.mergeRegions()
	if err == nil {
		err = f.checkInnerPointers()
	}
	return f.Sharing, f.trackers, err
}

// linksEntries reports whether a scan has linked a collection that the type p alone does not link.
func (s Sharing) linksEntries(p *schema.Plan) bool { return len(s.Linked) > len(LinkedIn(p)) }

// CanFreeze reports whether the entries of a state's copy-on-write collections share no reference
// with a different region, except for the entries that it returns. Otherwise a command that takes
// an entry would split that reference.
func CanFreeze(
	p *schema.Plan, v reflect.Value, found func(schema.Collection), restore RestoreFunc,
) (except Pins, ok bool) {
	if LinkedIn(p).has(LinkedByCaches) {
		return nil, false
	}
	mayShareEntries := MayAlias(p) && mayShareEntries(p)
	if r := RouteOf(p); !mayShareEntries && (r == nil || !r.hasCollections) {
		return nil, true
	}
	s, err := scanState(p, v, found, restore, mayShareEntries)
	return s.Pinned, err == nil && !s.linksEntries(p)
}

var mayHaveAliases = schema.NewCache[bool]()

// MayAlias reports whether the type of a state allows an alias that labels alone do not keep.
func MayAlias(p *schema.Plan) bool {
	return mayHaveAliases.Of(p, func(p *schema.Plan) bool {
		return mayShareEntries(p) || HoldsOwners(p) || len(InnerTargets(p)) > 0
	})
}

func mayShareEntries(p *schema.Plan) bool {
	static := LinkedIn(p)
	return p.AnyPart(func(p *schema.Plan) bool {
		return p.Form == schema.FormCollection && static[p.Type] == NotLinked && p.Elem.HoldsReferences()
	})
}

var knownInnerTargets = schema.NewCache[[]reflect.Type]()

// InnerTargets returns the types that occur both behind a pointer, and as a field or an element.
func InnerTargets(p *schema.Plan) []reflect.Type {
	return knownInnerTargets.Of(p, findInnerTargets)
}

func findInnerTargets(p *schema.Plan) (types []reflect.Type) {
	var targets []reflect.Type
	isInner, hasInterface := map[reflect.Type]bool{}, false
	p.AnyPart(func(p *schema.Plan) bool {
		switch {
		case p.Kind == reflect.Pointer && p.IsReference():
			targets = append(targets, p.Elem.Type)
		case p.Kind == reflect.Slice || p.Kind == reflect.Array:
			isInner[p.Elem.Type] = true
		}
		for _, m := range p.Anatomy().Members {
			isInner[m.Plan.Type] = true
		}
		hasInterface = hasInterface || p.Kind == reflect.Interface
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
	root    schema.Typed
	restore RestoreFunc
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
	f.Linked, f.globals = LinkedIn(f.root.Plan), map[location]bool{}
	var shared location
	candidates := InnerTargets(f.root.Plan)
	f.onReference = func(p *schema.Plan, target location, first region, isRepeated bool) error {
		if p.Kind == reflect.Pointer && len(f.pointees) < len(candidates) &&
			slices.Contains(candidates, p.Elem.Type) && !slices.Contains(f.pointees, p.Elem.Type) {
			f.pointees = append(f.pointees, p.Elem.Type)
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
		err = f.run(f.root.Plan, f.root.Value, 0)
	}
	if err == nil {
		f.Pinned = f.pin(f.toPin, nil)
	}
	if errors.Is(err, ErrSplit) {
		path := f.Path()
		return fmt.Errorf("%s is also in %s, and %w", path,
			f.pathTo(f.root.Plan, f.root.Value, shared, path), err)
	}
	return f.Wrap("encoding", err)
}

// ErrSplit matches the error for a shared value that a snapshot would restore as two.
var ErrSplit = errors.New("a restored state would have two copies: refer to the value by a key, " +
	"or give each place its own copy, or tag a field `raftactor:\"cache\"` if the program " +
	"recomputes it")

// merge handles a reference of the current region that also occurs in the region first.
func (f *aliasFinder) merge(p *schema.Plan, target location, first region) error {
	if first >= 0 && f.region >= 0 {
		if !f.mayPin || len(f.toPin) >= pinnedMax || !f.canPin(first) || !f.canPin(f.region) {
			return f.link(p.Type)
		}
		f.toPin[first], f.toPin[f.region] = true, true
		return nil
	}
	owner := f.owner(min(first, f.region))
	if p.IsValuePointer() || f.isGlobal(owner, target) {
		return nil
	}
	if owner.Plan.IsOwn && (!owner.Plan.IsOpen || owner.Plan.HasOwnGraph()) {
		return fmt.Errorf("only the methods of %v can encode it, so %w", owner.Plan.Type, ErrSplit)
	}
	if f.ByFields == nil {
		f.ByFields = map[reflect.Type]bool{}
	}
	f.ByFields[owner.Plan.Type] = true
	return errMerged
}

// link links all collections that may contain a reference of a type.
func (f *aliasFinder) link(reference reflect.Type) error {
	before := len(f.Linked)
	f.Linked = maps.Clone(f.Linked)
	f.root.Plan.AnyPart(func(p *schema.Plan) bool {
		if p.Form == schema.FormCollection && schema.Contains(p.Elem.Type, reference) {
			f.Linked[p.Type] = LinkedByPointers
		}
		return false
	})
	if len(f.Linked) == before {
		return ErrSplit
	}
	return errMerged
}

// isGlobal reports whether the methods of a value restore its reference to the very same target.
func (f *aliasFinder) isGlobal(owner schema.Typed, target location) bool {
	if !f.globals[target] && owner.Plan.Unmarshals() {
		if restored, ok := f.restore(owner); ok {
			_, f.globals[target] = referencesIn(schema.Typed{Plan: owner.Plan, Value: restored})[target]
		}
	}
	return f.globals[target]
}

// referencesIn returns the targets of the references in a value.
func referencesIn(v schema.Typed) map[location]visit {
	s := newAliasScan(false)
	_ = s.run(v.Plan, v.Value, -1) // the scan of the whole state reports the error
	return s.visits
}

// checkInnerPointers returns an error if a pointer leads to a field or an element. It accepts a
// pointer within a value that its own methods encode, because CheckRestored covers that value.
func (f *aliasFinder) checkInnerPointers() error {
	if len(f.pointees) == 0 {
		return nil
	}
	var inner location
	var scanned region
	var ownReferences map[location]visit
	f.onReference, f.innerTypes, f.mayBeInner = nil, f.pointees, map[*schema.Plan]bool{}
	f.onInner = func(target location, from region) error {
		if from < 0 && f.region < 0 && f.owner(f.region).Plan.IsOwn {
			if scanned != f.region {
				scanned, ownReferences = f.region, referencesIn(f.owner(f.region))
			}
			if _, ok := ownReferences[target]; ok {
				return nil
			}
		}
		inner = target
		return ErrInnerPointer
	}
	err := f.run(f.root.Plan, f.root.Value, 0)
	if path := f.Path(); err == ErrInnerPointer {
		return fmt.Errorf("%s points to %s, and %w", f.pathTo(f.root.Plan, f.root.Value, inner, ""),
			path, err)
	}
	return f.Wrap("encoding", err)
}

// An Count counts the aliases within a value that methods or a Codec encode as a whole.
type Count struct {
	// repeated counts the further occurrences of references, and inner the pointers to fields and
	// elements. The paths lead to the first of each.
	repeated, inner         int
	repeatedPath, innerPath string
}

// CountIn counts the aliases within a value.
func CountIn(p *schema.Plan, v reflect.Value) (c Count, err error) {
	if !p.HoldsReferences() {
		return c, nil
	}
	s, hasPointers := newAliasScan(false), false
	s.onReference = func(p *schema.Plan, _ location, _ region, isRepeated bool) error {
		hasPointers = hasPointers || p.Kind == reflect.Pointer
		if isRepeated && !p.IsValuePointer() {
			if c.repeated++; c.repeated == 1 {
				c.repeatedPath = s.Path()
			}
		}
		return nil
	}
	if err = s.run(p, v, -1); err != nil || !hasPointers || len(InnerTargets(p)) == 0 {
		return c, err
	}
	s.onReference, s.innerTypes, s.mayBeInner = nil, InnerTargets(p), map[*schema.Plan]bool{}
	s.onInner = func(location, region) error {
		if c.inner++; c.inner == 1 {
			c.innerPath = s.Path()
		}
		return nil
	}
	return c, s.run(p, v, -1)
}

// CheckKept returns an error if a restored value has fewer aliases than its original, which has c.
func (c Count) CheckKept(p *schema.Plan, restored reflect.Value) error {
	if c.repeated == 0 && c.inner == 0 {
		return nil
	}
	after, err := CountIn(p, restored)
	switch {
	case err != nil:
		return err
	case after.inner < c.inner:
		return fmt.Errorf("a pointer leads to a part such as %s, and %w", c.innerPath, ErrInnerPointer)
	case after.repeated < c.repeated:
		return fmt.Errorf("a value such as %s is in two places, and %w", c.repeatedPath, ErrSplit)
	}
	return nil
}
