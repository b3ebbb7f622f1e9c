package anchor

import (
	"errors"
	"reflect"
	"slices"

	"example.com/raftactor/internal/value/codec"
)

var (
	errReplaced = errors.New("the grain has replaced its pointer to the variable of Keep, so its " +
		"changes would be lost: keep the pointer, and assign to the variable, as in *p = T{}")
	errCopied = errors.New("the grain has passed Keep a copy of the variable that it changes, so " +
		"its changes would be lost: pass the address of a field, in a method with a pointer " +
		"receiver")
)

// A Watch checks the turns of one activation. Only the grain's goroutine may use it. A nil Watch
// accepts all turns.
type Watch struct {
	// actor is the grain, and kept is the pointer that it has passed to Keep.
	actor, kept reflect.Value
	anchors     []anchor
	// hasBegun is true once the turn of Keep has ended. anchors and mayHide are then final.
	hasBegun, mayHide bool
	// hasEnded is true once it is known that the grain needs no anchor.
	hasEnded bool
	// fingerprints has those of the substitutes after the last turn, if the grain was detached.
	fingerprints []uint64
}

// A Turn describes a turn that has ended.
type Turn struct {
	// IsStart is true for the start of the grain, which acknowledges nothing.
	IsStart bool
	// HasChanged is true if the turn has changed the kept variable.
	HasChanged bool
}

// NewWatch returns the watch of an actor that is passing a pointer to Keep, or nil if there is
// nothing to check.
func NewWatch(actor, kept any) *Watch {
	grain, pointer := reflect.ValueOf(actor), reflect.ValueOf(kept)
	if !grain.IsValid() || grain.Kind() == reflect.Func || pointer.Type().Elem().Size() == 0 {
		return nil
	}
	if _, isField := offsetIn(grain, pointer); isField {
		return nil
	}
	w := &Watch{actor: grain, kept: pointer}
	w.anchors = w.survey().anchors // Init may replace them before it returns
	return w
}

// Check returns an error with a remedy if a turn has written to a substitute for the state.
func (w *Watch) Check(t Turn) error {
	if w == nil {
		return nil
	}
	if !w.hasBegun {
		w.begin()
	}
	if w.hasEnded || slices.ContainsFunc(w.anchors, w.holds) {
		w.fingerprints = nil
		return nil
	}
	substitutes, before := w.substitutes(), w.fingerprints
	w.fingerprints = make([]uint64, len(substitutes))
	for k, substitute := range substitutes {
		w.fingerprints[k] = fingerprintOf(substitute)
	}
	if t.IsStart {
		return nil
	}
	if t.HasChanged && w.mayHaveReachedState(substitutes) {
		w.hasEnded = before != nil // the change cannot have come through an anchor then
		return nil
	}
	stored := fingerprintOf(w.kept)
	for k, now := range w.fingerprints {
		switch {
		case now == stored, k < len(before) && now == before[k]:
		case len(w.anchors) > 0:
			return errReplaced
		default:
			return errCopied
		}
	}
	return nil
}

// begin adds what the grain has done with the variable after Keep.
func (w *Watch) begin() {
	s := w.survey()
	w.hasBegun, w.mayHide = true, s.mayHide
	if len(s.anchors) > 0 {
		w.anchors = s.anchors
	}
	w.hasEnded = len(w.anchors) == 0 && w.mayHide
}

func (w *Watch) holds(a anchor) bool { return a.target(w.actor) == w.kept.UnsafePointer() }

// substitutes returns pointers to the substitutes of a detached grain.
func (w *Watch) substitutes() (pointers []reflect.Value) {
	state := w.kept.Type().Elem()
	for _, a := range w.anchors {
		if target := a.target(w.actor); target != nil {
			pointers = append(pointers, reflect.NewAt(state, target))
		}
	}
	if pointers != nil {
		return pointers
	}
	switch s := w.survey(); {
	case len(s.anchors) > 0 || w.mayHide: // the grain has only moved the pointer
		return nil
	case len(w.anchors) > 0: // nil stands for an empty state
		return []reflect.Value{reflect.New(state)}
	default:
		return s.others
	}
}

// mayHaveReachedState reports whether a change of the state shows that a detached grain still has
// a way to it. Otherwise the change has preceded the replacement of an anchor, or has come through
// a map or the like that the state shares with a copy.
func (w *Watch) mayHaveReachedState(substitutes []reflect.Value) bool {
	if len(w.anchors) > 0 {
		return w.mayHide
	}
	var copied []codec.Part
	for _, substitute := range substitutes {
		copied = append(copied, codec.AppendParts(nil, substitute.Interface())...)
	}
	parts := codec.AppendParts(nil, w.kept.Interface())
	return !slices.ContainsFunc(parts, func(p codec.Part) bool {
		return slices.ContainsFunc(copied, func(other codec.Part) bool { return other.ID == p.ID })
	})
}

func fingerprintOf(pointer reflect.Value) uint64 {
	sum, _ := codec.Fingerprint(pointer.Interface()) // it accepts each pointer that is not nil
	return sum
}
