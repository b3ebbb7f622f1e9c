package codec

import (
	"reflect"
	"slices"
	"sync"
)

// blanksOf returns the paths of the blanks in a message. A blank is an empty map or a nil element,
// which protobuf does not restore: see extendedMessage. blanksOf fails on a cycle, on which
// protobuf would overflow the stack. It also fails if so many paths lead to shared messages that
// encoding would practically never end.
func blanksOf(v reflect.Value) ([]string, error) {
	w := blankWalker{depthMax: messageDepthMax, whole: v}
	if err := w.value(v); err != nil {
		return nil, w.wrap("at", err)
	}
	slices.Sort(w.blanks)
	return w.blanks, nil
}

// restoreBlanks restores the blanks in a decoded message. It ignores a path that no longer exists
// in the message.
func restoreBlanks(v reflect.Value, blanks []string) error {
	if len(blanks) == 0 {
		return nil
	}
	w := blankWalker{depthMax: messageDepthMax, blanks: blanks, isRestoring: true}
	return w.value(v)
}

// A blankWalker collects the blanks of a message, or restores them.
type blankWalker struct {
	trail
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
	countedVisitsMin = measuredBytesMin / visitBytes
)

func (w *blankWalker) child(s step, v reflect.Value, setNil func()) error {
	if err := w.push(s); err != nil {
		return err
	}
	if err := w.checkCycle(v); err != nil {
		return err
	}
	if w.visits++; w.visits == countedVisitsMin && w.whole.IsValid() {
		c := pathCounter{seen: map[reference]int64{}}
		if c.count(w.whole, 0); c.size.exceeds(plainRepeatsMax) {
			return errRepeats(w.whole.Type())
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
		w.blanks = append(w.blanks, join(w.steps))
	}
	if err := w.value(v); err != nil {
		return err
	}
	w.pop()
	return nil
}

func (w *blankWalker) isBlank() bool {
	_, ok := slices.BinarySearch(w.blanks, join(w.steps))
	return ok
}

func (w *blankWalker) value(v reflect.Value) error { return forParts(v, w.child) }

// forParts calls visit for each field, element or map value of v that may be, or contain, an empty
// map or a nil element. v is a part of a message. setNil sets the visited element or map value to
// nil. For a field, setNil is nil.
func forParts(
	v reflect.Value, visit func(s step, v reflect.Value, setNil func()) error,
) (err error) {
	switch kind := v.Kind(); {
	case kind == reflect.Pointer || kind == reflect.Interface:
		return forParts(v.Elem(), visit)
	case kind == reflect.Struct:
		for _, f := range containersOf(v.Type()) {
			if err = visit(step{name: f.name}, fieldOf(v, f.index), nil); err != nil {
				break
			}
		}
	case kind == reflect.Slice && v.Type().Elem().Kind() == reflect.Pointer:
		for i := 0; i < v.Len() && err == nil; i++ {
			err = visit(step{index: i}, v.Index(i), v.Index(i).SetZero)
		}
	case kind == reflect.Map && v.Type().Elem().Kind() == reflect.Pointer:
		for iter := v.MapRange(); err == nil && iter.Next(); {
			key := iter.Key()
			setNil := func() { v.SetMapIndex(key, reflect.Zero(v.Type().Elem())) }
			err = visit(step{key: key}, iter.Value(), setNil)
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
		if name := messageFieldName(f); name != "" && !isScalar(f.Type.Kind()) {
			all = append(all, container{name, f.Index[0]})
		}
	}
	containers.Store(t, all)
	return all
}

// A pathCounter estimates the encoded size of a message, including the repetitions of shared parts,
// but visits each shared part only once.
type pathCounter struct {
	seen map[reference]int64
	size size
}

func (c *pathCounter) count(v reflect.Value, depth int) {
	r := referenceOf(v)
	if bytes, isSeen := c.seen[r]; isSeen || depth > messageDepthMax {
		c.size.repeat(bytes)
		return
	}
	before := c.size.total()
	if c.size.distinct += visitBytes; r.address != 0 {
		c.seen[r] = 0 // stops the recursion at a cycle; blankWalker reports it
		defer func() { c.seen[r] = c.size.total() - before }()
	}
	_ = forParts(v, func(_ step, part reflect.Value, _ func()) error {
		c.count(part, depth+1)
		return nil
	})
}
