package codec

import (
	"reflect"
	"slices"
)

// blanksOf returns the paths in a message that protobuf does not restore: see extendedMessage. It
// fails on a cycle, on which protobuf would overflow the stack.
func blanksOf(v reflect.Value) ([]string, error) {
	w := blankWalker{trail: trail{depthMax: messageDepthMax}}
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
}

func (w *blankWalker) child(s step, v reflect.Value, setNil func()) error {
	if err := w.push(s); err != nil {
		return err
	}
	if err := w.checkCycle(v); err != nil {
		return err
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

func (w *blankWalker) value(v reflect.Value) (err error) {
	switch kind := v.Kind(); {
	case kind == reflect.Pointer || kind == reflect.Interface:
		return w.value(v.Elem())
	case kind == reflect.Struct:
		for i := 0; i < v.NumField() && err == nil; i++ {
			if f := v.Field(i); f.CanSet() && !isScalar(f.Kind()) {
				err = w.child(step{name: v.Type().Field(i).Name}, f, nil)
			}
		}
	case kind == reflect.Slice && v.Type().Elem().Kind() == reflect.Pointer:
		for i := 0; i < v.Len() && err == nil; i++ {
			err = w.child(step{index: i}, v.Index(i), v.Index(i).SetZero)
		}
	case kind == reflect.Map && v.Type().Elem().Kind() == reflect.Pointer:
		for iter := v.MapRange(); err == nil && iter.Next(); {
			key := iter.Key()
			setNil := func() { v.SetMapIndex(key, reflect.Zero(v.Type().Elem())) }
			err = w.child(step{key: key}, iter.Value(), setNil)
		}
	}
	return err
}
