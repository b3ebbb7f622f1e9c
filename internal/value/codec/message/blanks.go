package message

import (
	"reflect"
	"slices"
	"sync"

	"example.com/raftactor/internal/value/codec/internal/trail"
	"example.com/raftactor/internal/value/codec/schema"
)

// Blanks returns the paths of the blanks in a message. A blank is an empty map or a nil element,
// which protobuf does not restore: see extendedMessage. Blanks fails on a cycle, on which
// protobuf would overflow the stack. It also fails if so many paths lead to shared messages that
// encoding would practically never end.
func Blanks(v reflect.Value) ([]string, error) {
	w := blankWalker{DepthMax: DepthMax, whole: v}
	if err := w.value(v); err != nil {
		return nil, w.Wrap("at", err)
	}
	slices.Sort(w.blanks)
	return w.blanks, nil
}

// RestoreBlanks restores the blanks in a decoded message. It ignores a path that no longer exists
// in the message.
func RestoreBlanks(v reflect.Value, blanks []string) error {
	if len(blanks) == 0 {
		return nil
	}
	w := blankWalker{DepthMax: DepthMax, blanks: blanks, isRestoring: true}
	return w.value(v)
}

// A blankWalker collects the blanks of a message, or restores them.
type blankWalker struct {
	trail.Trail
	blanks      []string // sorted if isRestoring
	isRestoring bool

	whole  reflect.Value // the top-level message; unset if isRestoring
	visits int
}

// A message whose parts are shared through many paths can have a huge encoding. The walker checks
// for that once, after countedVisitsMin visits, so that small messages do not pay for the check.
// visitBytes is the estimated encoded size of each visited field or element.
const (
	visitBytes       = 4
	countedVisitsMin = trail.MeasuredBytesMin / visitBytes
)

func (w *blankWalker) child(s trail.Step, v reflect.Value, setNil func()) error {
	if err := w.Push(s); err != nil {
		return err
	}
	if err := w.CheckCycle(v); err != nil {
		return err
	}
	if w.visits++; w.visits == countedVisitsMin && w.whole.IsValid() {
		c := pathCounter{seen: map[trail.Reference]int64{}}
		if c.count(w.whole, 0); c.size.Exceeds(trail.PlainRepeatsMax) {
			return trail.RepeatsError(w.whole.Type())
		}
	}
	isElement := v.Kind() == reflect.Pointer && setNil != nil
	switch {
	case w.isRestoring && v.Kind() == reflect.Map && v.IsNil() && w.isBlank():
		v.Set(reflect.MakeMap(v.Type()))
	case w.isRestoring && isElement && w.isBlank():
		setNil()
	case w.isRestoring:
	case isElement && v.IsNil(), v.Kind() == reflect.Map && !v.IsNil() && v.Len() == 0:
		w.blanks = append(w.blanks, trail.Join(w.Steps))
	}
	if err := w.value(v); err != nil {
		return err
	}
	w.Pop()
	return nil
}

func (w *blankWalker) isBlank() bool {
	_, ok := slices.BinarySearch(w.blanks, trail.Join(w.Steps))
	return ok
}

func (w *blankWalker) value(v reflect.Value) error { return forParts(v, w.child) }

// forParts calls visit for each field, element or map value of v that may be, or contain, an empty
// map or a nil element. v is a part of a message. setNil sets the visited element or map value to
// nil. For a field, setNil is nil.
func forParts(
	v reflect.Value, visit func(s trail.Step, v reflect.Value, setNil func()) error,
) (err error) {
	switch kind := v.Kind(); {
	case kind == reflect.Pointer || kind == reflect.Interface:
		return forParts(v.Elem(), visit)
	case kind == reflect.Struct:
		for _, f := range containersOf(v.Type()) {
			if err = visit(trail.Step{Name: f.name}, schema.FieldOf(v, f.index), nil); err != nil {
				break
			}
		}
	case kind == reflect.Slice && v.Type().Elem().Kind() == reflect.Pointer:
		for i := 0; i < v.Len() && err == nil; i++ {
			err = visit(trail.Step{Index: i}, v.Index(i), v.Index(i).SetZero)
		}
	case kind == reflect.Map && v.Type().Elem().Kind() == reflect.Pointer:
		for iter := v.MapRange(); err == nil && iter.Next(); {
			key := iter.Key()
			setNil := func() { v.SetMapIndex(key, reflect.Zero(v.Type().Elem())) }
			err = visit(trail.Step{Key: key}, iter.Value(), setNil)
		}
	}
	return err
}

// A container is a field of a message that is not a scalar.
type container struct {
	name  string
	index int
}

var containers sync.Map // reflect.Type to []container

func containersOf(t reflect.Type) (all []container) {
	if known, ok := containers.Load(t); ok {
		return known.([]container)
	}
	for f := range t.Fields() {
		if name := schema.MessageFieldName(f); name != "" && !schema.IsScalar(f.Type.Kind()) {
			all = append(all, container{name, f.Index[0]})
		}
	}
	containers.Store(t, all)
	return all
}

// A pathCounter estimates the encoded size of a message, including the repetitions of shared parts,
// but visits each shared part only once.
type pathCounter struct {
	seen map[trail.Reference]int64
	size trail.Size
}

func (c *pathCounter) count(v reflect.Value, depth int) {
	r := trail.ReferenceOf(v)
	if bytes, isSeen := c.seen[r]; isSeen || depth > DepthMax {
		c.size.Repeat(bytes)
		return
	}
	before := c.size.Total()
	if c.size.Distinct += visitBytes; r.Address != 0 {
		c.seen[r] = 0 // stops the recursion at a cycle; blankWalker reports it
		defer func() { c.seen[r] = c.size.Total() - before }()
	}
	_ = forParts(v, func(_ trail.Step, part reflect.Value, _ func()) error {
		c.count(part, depth+1)
		return nil
	})
}
