package trail

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
)

// These constants limit how deeply a value may be nested.
const (
	CommandDepthMax = 10_000    // the limit of encoding/json, which older members use
	StateDepthMax   = 2_000_000 // for decoding, because stored snapshots may be that deep
	// WrittenDepthMax is the limit for encoding a state, which takes about 5 KB for each level.
	WrittenDepthMax = 20_000
	// SegmentDepthMax is the depth at which a walk over unexported fields postpones a reference. A
	// long list that its own methods encode thus needs no deep stack.
	SegmentDepthMax = 1000
	StackDepthMax   = 4096 // the levels on the stack of one goroutine
)

// ErrCycle is the error of [Trail.CheckCycle].
var ErrCycle = errors.New("the value contains itself: refer to it by an ID instead of a pointer")

// A Trail is the path from the root to the current value. After an error, it leads to the value
// that has failed.
type Trail struct {
	Root     string
	Steps    []Step
	DepthMax int
}

// A Step leads to a field, a key or an element. With an index of -1, it only follows a pointer.
type Step struct {
	Name  string
	Key   reflect.Value
	Index int

	isKept bool // KeepKeys has replaced key by a copy

	reference Reference // zero if the value is not a reference, or was not checked
	anchor    int       // the earlier step that CheckCycle compares with
}

// Start begins a new path. It reuses the memory of the previous path, unless that was long.
func (t *Trail) Start(root string, depthMax int) {
	if cap(t.Steps) > StackDepthMax {
		t.Steps = nil
	}
	t.Root, t.Steps, t.DepthMax = root, t.Steps[:0], depthMax
}

// Push adds a step, and fails if the trail is then too deep.
func (t *Trail) Push(s Step) error {
	if t.Steps = append(t.Steps, s); len(t.Steps) > t.DepthMax {
		return t.TooDeep()
	}
	return nil
}

// Pop removes the last step.
func (t *Trail) Pop() {
	last := len(t.Steps) - 1
	t.Steps[last].Key = reflect.Value{} // a pooled trail must not hold on to a state
	t.Steps = t.Steps[:last]
}

// TooDeep returns the error for a value beyond DepthMax.
func (t *Trail) TooDeep() error {
	return fmt.Errorf("nested deeper than %d levels: use a slice or a map", t.DepthMax)
}

// CheckCycle records the value of the last step, and returns an error if the trail has passed it
// before. It uses Brent's algorithm: it compares the value with one earlier step, the anchor, which
// advances whenever the depth has doubled. It thus finds a cycle within a few laps, without a set
// of visited values.
func (t *Trail) CheckCycle(v reflect.Value) error {
	depth := len(t.Steps) - 1
	last := &t.Steps[depth]
	if last.reference = ReferenceOf(v); depth == 0 {
		return nil
	}
	if last.anchor = t.Steps[depth-1].anchor; last.reference.Type == nil {
		return nil
	}
	if last.reference == t.Steps[last.anchor].reference {
		return ErrCycle
	}
	if depth >= 2*last.anchor {
		last.anchor = depth
	}
	return nil
}

// IsAtField reports whether the current value is a field of a struct.
func (t *Trail) IsAtField() bool { return len(t.Steps) > 0 && t.Steps[len(t.Steps)-1].Name != "" }

// IsStackFull reports whether the walk has used up StackDepthMax levels on this goroutine, so that
// the caller must continue with OnNewStack.
func (t *Trail) IsStackFull() bool { return len(t.Steps)%StackDepthMax == 0 }

// OnNewStack calls f on another goroutine, and waits for it. Go limits each stack, and an overflow
// ends the process.
func OnNewStack(f func() error) error {
	done := make(chan error)
	go func() { done <- Guarded(f) }()
	return <-done
}

// Guarded calls f, and returns a panic as an error.
func Guarded(f func() error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("panic: %v", p)
		}
	}()
	return f()
}

// Path formats the trail for an error message. It omits the middle of a long trail.
func (t *Trail) Path() string {
	const kept = 12
	if n := len(t.Steps); n > 2*kept {
		return fmt.Sprintf("%s%s(%d more)%s", t.Root, Join(t.Steps[:kept]), n-2*kept,
			Join(t.Steps[n-kept:]))
	}
	return t.Root + Join(t.Steps)
}

// Wrap adds the operation and the path to an error that is not nil.
func (t *Trail) Wrap(operation string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("%s %s: %w", operation, t.Path(), err)
}

// Join formats steps as a path in Go.
func Join(steps []Step) string {
	var b strings.Builder
	for _, s := range steps {
		switch {
		case s.Name != "":
			b.WriteString("." + s.Name)
		case s.Key.Kind() == reflect.String:
			fmt.Fprintf(&b, "[%q]", s.Key.String())
		case s.Key.IsValid():
			fmt.Fprintf(&b, "[%v]", s.Key)
		case s.Index >= 0:
			fmt.Fprintf(&b, "[%d]", s.Index)
		}
	}
	return b.String()
}

// KeepKeys copies the map keys on the current path, so that an error can name them later. The keys
// that a collection yields are valid only during the call of yield.
func (t *Trail) KeepKeys() {
	for i := len(t.Steps) - 1; i >= 0 && !t.Steps[i].isKept; i-- {
		if t.Steps[i].isKept = true; t.Steps[i].Key.IsValid() {
			copied := reflect.New(t.Steps[i].Key.Type()).Elem()
			copied.Set(t.Steps[i].Key)
			t.Steps[i].Key = copied
		}
	}
}
