package codec

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
)

// These constants limit how deeply a value may be nested.
const (
	commandDepthMax = 10_000    // the limit of encoding/json, which older members use
	stateDepthMax   = 2_000_000 // for decoding, because stored snapshots may be that deep
	// writtenDepthMax is the limit for encoding a state, which takes about 5 KB for each level.
	writtenDepthMax = 20_000
	// segmentDepthMax is the depth at which a walk over unexported fields postpones a reference. A
	// long list that its own methods encode thus needs no deep stack.
	segmentDepthMax = 1000
	stackDepthMax   = 4096 // the levels on the stack of one goroutine
)

var errCycle = errors.New("the value contains itself: refer to it by an ID instead of a pointer")

// A trail is the path from the root to the current value. After an error, it leads to the value
// that has failed.
type trail struct {
	root     string
	steps    []step
	depthMax int
}

// A step leads to a field, a key or an element. With an index of -1, it only follows a pointer.
type step struct {
	name  string
	key   reflect.Value
	index int

	isKept bool // keepKeys has replaced key by a copy

	reference reference // zero if the value is not a reference, or was not checked
	anchor    int       // the earlier step that checkCycle compares with
}

// A reference identifies the target of a pointer, a map or a slice.
type reference struct {
	t       reflect.Type
	address uintptr
	length  int
}

func referenceOf(v reflect.Value) reference {
	switch v.Kind() {
	case reflect.Pointer, reflect.Map:
		return reference{v.Type(), v.Pointer(), 0}
	case reflect.Slice:
		return reference{v.Type(), v.Pointer(), v.Len()}
	}
	return reference{}
}

// start begins a new path. It reuses the memory of the previous path, unless that was long.
func (t *trail) start(root string, depthMax int) {
	if cap(t.steps) > stackDepthMax {
		t.steps = nil
	}
	t.root, t.steps, t.depthMax = root, t.steps[:0], depthMax
}

func (t *trail) push(s step) error {
	if t.steps = append(t.steps, s); len(t.steps) > t.depthMax {
		return t.tooDeep()
	}
	return nil
}

func (t *trail) pop() {
	last := len(t.steps) - 1
	t.steps[last].key = reflect.Value{} // a pooled trail must not hold on to a state
	t.steps = t.steps[:last]
}

func (t *trail) tooDeep() error {
	return fmt.Errorf("nested deeper than %d levels: use a slice or a map", t.depthMax)
}

// checkCycle records the value of the last step, and returns an error if the trail has passed it
// before. It uses Brent's algorithm: it compares the value with one earlier step, the anchor, which
// advances whenever the depth has doubled. It thus finds a cycle within a few laps, without a set
// of visited values.
func (t *trail) checkCycle(v reflect.Value) error {
	depth := len(t.steps) - 1
	last := &t.steps[depth]
	if last.reference = referenceOf(v); depth == 0 {
		return nil
	}
	if last.anchor = t.steps[depth-1].anchor; last.reference.t == nil {
		return nil
	}
	if last.reference == t.steps[last.anchor].reference {
		return errCycle
	}
	if depth >= 2*last.anchor {
		last.anchor = depth
	}
	return nil
}

// isAtField reports whether the current value is a field of a struct.
func (t *trail) isAtField() bool { return len(t.steps) > 0 && t.steps[len(t.steps)-1].name != "" }

// isStackFull reports whether the walk has used up stackDepthMax levels on this goroutine, so that
// the caller must continue with onNewStack.
func (t *trail) isStackFull() bool { return len(t.steps)%stackDepthMax == 0 }

// onNewStack calls f on another goroutine, and waits for it. Go limits each stack, and an overflow
// ends the process.
func onNewStack(f func() error) error {
	done := make(chan error)
	go func() { done <- guarded(f) }()
	return <-done
}

// guarded calls f, and returns a panic as an error.
func guarded(f func() error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("panic: %v", p)
		}
	}()
	return f()
}

// path formats the trail for an error message. It omits the middle of a long trail.
func (t *trail) path() string {
	const kept = 12
	if n := len(t.steps); n > 2*kept {
		return fmt.Sprintf("%s%s(%d more)%s", t.root, join(t.steps[:kept]), n-2*kept,
			join(t.steps[n-kept:]))
	}
	return t.root + join(t.steps)
}

// wrap adds the operation and the path to an error that is not nil.
func (t *trail) wrap(operation string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s %s: %w", operation, t.path(), err)
}

func join(steps []step) string {
	var b strings.Builder
	for _, s := range steps {
		switch {
		case s.name != "":
			b.WriteString("." + s.name)
		case s.key.Kind() == reflect.String:
			fmt.Fprintf(&b, "[%q]", s.key.String())
		case s.key.IsValid():
			fmt.Fprintf(&b, "[%v]", s.key)
		case s.index >= 0:
			fmt.Fprintf(&b, "[%d]", s.index)
		}
	}
	return b.String()
}
