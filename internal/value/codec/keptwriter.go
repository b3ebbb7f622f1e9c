package codec

import (
	"fmt"
	"hash/maphash"
	"maps"
	"reflect"
	"slices"
	"strings"
	"unsafe"

	"example.com/raftactor/internal/value/codec/internal/trail"
	"example.com/raftactor/internal/value/codec/schema"
)

// A shape records what one encoding has found out about the structs of a state. The next encoding
// compares its own shape with it, to detect structs that were added or replaced.
type shape struct {
	// places counts where the structs of a type occur, for each type that has had unknown fields.
	places map[reflect.Type]map[place]int
	// contents contains a hash of the encoding of each unit: each outermost struct stored by value.
	contents map[unit]uint64
}

// A place identifies a struct, so that a new struct can be told from an old one. An element of a
// slice has no home, and is identified by the hash of its content.
type place struct {
	home
	contentHash uint64
}

// A unit is an outermost struct stored by value: below the nearest pointer, no other struct field
// encloses it. One assignment can replace a unit with all structs in it, and no address changes, so
// only the changed content shows it. A unit with an empty path stands for the structs that the
// pointer's target embeds.
type unit struct {
	pointer unsafe.Pointer
	path    string
}

var contentSeed = maphash.MakeSeed()

// hashContent hashes an encoding without the labels of its slices, which change with other parts
// of the state.
func hashContent(data []byte) uint64 {
	var h maphash.Hash
	for h.SetSeed(contentSeed); len(data) > 0; {
		var before []byte
		before, data, _ = cutSliceLabel(data)
		_, _ = h.Write(before)
	}
	return h.Sum64()
}

func newShape() shape { return shape{map[reflect.Type]map[place]int{}, map[unit]uint64{}} }

// A keptWriter writes the unknown fields that [KeptFields] has preserved back into one encoding of
// the state.
type keptWriter struct {
	from *KeptFields
	// hasWholePaths is true if from identifies each struct by its path from the root of the state,
	// instead of from the nearest pointer. The decoder records structs in that form.
	hasWholePaths bool

	shape
	written, unwritten map[home]*unknownFields
	// units maps each struct whose type has had unknown fields to the outermost by-value struct that
	// contains it.
	units map[home]unit
	// hasNew contains each type for which this encoding has found a struct that the previous encoding
	// lacked.
	hasNew map[reflect.Type]bool
	// pointer is the nearest pointer above the current value, and depth is the number of steps that
	// lead to that pointer.
	pointer unsafe.Pointer
	depth   int
}

func (w *keptWriter) encode(s Settings, state any) ([]byte, error) {
	s.kept = w
	return w.from.marshal(s, state)
}

// beginPass resets the writer for a new pass over the state.
func (w *keptWriter) beginPass() {
	w.shape, w.units, w.hasNew = newShape(), map[home]unit{}, map[reflect.Type]bool{}
	w.written, w.unwritten = map[home]*unknownFields{}, maps.Clone(w.from.byHome)
	for t := range w.from.places {
		w.places[t] = map[place]int{}
	}
}

// lastSliceLabel returns the highest number of a slice's label in the kept fields. A new label with
// one of their numbers would join two different slices.
func (w *keptWriter) lastSliceLabel() (last uint64) {
	for _, fields := range w.from.byHome {
		for text := fields.text; len(text) > 0; {
			var number uint64
			_, text, number = cutSliceLabel(text)
			last = max(last, number)
		}
	}
	return last
}

// follow records that the encoder descends through a pointer. Until leave is called, structs are
// identified by their path from that pointer.
func (w *keptWriter) follow(pointer reflect.Value, depth int) (leave func()) {
	outer, outerDepth := w.pointer, w.depth
	if pointer.Type().Elem().Size() > 0 { // zero-size targets all share one address
		w.pointer, w.depth = pointer.UnsafePointer(), depth
	}
	return func() { w.pointer, w.depth = outer, outerDepth }
}

// textOf records the struct that steps lead to, and returns the text of its unknown fields, or nil.
// known is the encoding of its known fields, and embedded is the part of known that comes from
// embedded structs.
func (w *keptWriter) textOf(t reflect.Type, steps []trail.Step, known, embedded []byte) []byte {
	own := steps[w.depth:]
	toUnit := stepsToUnit(own)
	if len(own) == 0 {
		w.contents[unit{pointer: w.pointer}] = hashContent(embedded)
	} else if len(toUnit) == len(own) {
		w.contents[unit{w.pointer, exactPath(own)}] = hashContent(known)
	}
	places := w.places[t]
	if places == nil {
		return nil
	}
	record := func(p place, count int) {
		if places[p] = count; count > w.from.places[t][p] {
			w.hasNew[t] = true
		}
	}
	now := home{w.pointer, exactPath(own), t}
	w.units[now] = unit{w.pointer, exactPath(toUnit)}
	if slices.ContainsFunc(own, func(s trail.Step) bool { return s.Name == "" && !s.Key.IsValid() }) {
		p := place{contentHash: hashContent(known)}
		record(p, places[p]+1)
		return nil
	}
	record(place{home: now}, 1) // count it once, even if several pointers lead to it
	before := now
	if w.hasWholePaths {
		before = home{path: exactPath(steps), t: t}
	}
	fields := w.from.byHome[before]
	if fields == nil {
		return nil
	}
	delete(w.unwritten, before)
	w.written[now] = fields
	return fields.text
}

// stepsToUnit takes the steps from a pointer to a struct, and returns the prefix that leads to the
// struct's unit.
func stepsToUnit(steps []trail.Step) []trail.Step {
	for i := 1; i < len(steps); i++ {
		if steps[i].Name != "" {
			return steps[:i]
		}
	}
	return steps
}

// checkHomes returns an error if a field may have been misplaced or lost since the previous
// encoding of a state.
func (w *keptWriter) checkHomes(state reflect.Type) error {
	if fields := first(w.unwritten, func(h home) bool { return w.hasNew[h.t] }); fields != nil {
		return fields.errorf("would be lost, because its struct is gone, and a new one may " +
			"be a copy")
	}
	if fields := first(w.written, w.mayBeReplaced); fields != nil {
		return fields.errorf("may land in the wrong object, because this turn may have replaced " +
			"its struct")
	}
	mayHaveMoved := map[reflect.Type]bool{}
	if len(w.unwritten) > 0 {
		for t := range w.places {
			mayHaveMoved[t] = hides(state, t)
		}
		for h := range w.units {
			mayHaveMoved[h.t] = mayHaveMoved[h.t] || w.mayBeReplaced(h)
		}
	}
	if fields := first(w.unwritten, func(h home) bool { return mayHaveMoved[h.t] }); fields != nil {
		return fields.errorf("would be lost with its struct, which may have been copied to " +
			"another place")
	}
	return nil
}

// mayBeReplaced reports whether the struct at h may have been replaced since the previous encoding,
// because the outermost by-value struct that contains it has changed.
func (w *keptWriter) mayBeReplaced(h home) bool {
	hasChanged := func(u unit) bool { return w.contents[u] != w.from.contents[u] }
	return hasChanged(w.units[h]) || hasChanged(unit{pointer: h.pointer})
}

// hides reports whether a state can contain a struct of type t where a keptWriter does not see it:
// in a collection, or in a type with its own encoding.
func hides(state, t reflect.Type) bool {
	return schema.Reaches(state, func(part reflect.Type) bool {
		return (schema.IsCollection(part) || schema.PlanOf(part).IsOwn) && schema.Contains(part, t)
	})
}

// exactPath formats a path like join, but does not call the String method of keys, which may return
// the same text for different keys.
func exactPath(steps []trail.Step) string {
	var path strings.Builder
	for _, s := range steps {
		fmt.Fprintf(&path, "/%s%d%#v", s.Name, s.Index, s.Key)
	}
	return path.String()
}
