package codec

import (
	"reflect"
	"slices"
	"sync"
)

// blanksOf returns the paths in a message that protobuf does not restore: see extendedMessage. It
// fails on a cycle, on which protobuf would overflow the stack, and on so many paths to shared
// messages that it would never end.
func blanksOf(v reflect.Value) ([]string, error) {
	w := blankWalker{trail: trail{depthMax: messageDepthMax}, whole: v}
	if err := w.value(v); err != nil {
		return nil, w.wrap("at", err)
	}
	slices.Sort(w.blanks)
	return w.blanks, nil
}

// restoreBlanks corrects a decoded message. It ignores a path that the message no longer has.
func restoreBlanks(v reflect.Value, blanks []string) error {
	if len(blanks) == 0 {
		return nil
	}
	w := blankWalker{trail: trail{depthMax: messageDepthMax}, blanks: blanks, isRestoring: true}
	return w.value(v)
}

// A blankWalker collects the blanks of a message, or restores them.
type blankWalker struct {
	trail
	blanks      []string // sorted while it restores
	isRestoring bool

	whole  reflect.Value // invalid while it restores
	visits int
}

// A visit of a field or an element stands for at least visitBytes of an encoding. The walker counts
// the paths of a message that has more than countedVisitsMin.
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

// forParts calls visit for the fields, elements and values directly within a part of a message that
// may be or have blanks. setNil is nil for a field.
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

// A pathCounter estimates the size of a message, and visits each shared part once.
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
		c.seen[r] = 0 // for a cycle, which the walker reports
		defer func() { c.seen[r] = c.size.total() - before }()
	}
	_ = forParts(v, func(_ step, part reflect.Value, _ func()) error {
		c.count(part, depth+1)
		return nil
	})
}
