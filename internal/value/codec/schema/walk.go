package schema

import (
	"reflect"
	"time"

	"example.com/raftactor/internal/value/codec/internal/trail"
)

// Walk calls visit for a value and for all values nested in it, exported or not, up to the depth
// that JSON allows. visit reports whether it has changed its argument. walk itself writes to v only
// to store a changed value back into its map or interface.
func Walk(v reflect.Value, visit func(reflect.Value) bool) {
	w := walker{visit: visit}
	w.value(v, 0)
}

// WalkTimes is walk for the times in a value.
func WalkTimes(v reflect.Value, visit func(*time.Time) bool) {
	Walk(v, func(v reflect.Value) bool {
		return v.Type() == reflect.TypeFor[time.Time]() && visit(PointerTo[time.Time](v))
	})
}

type walker struct {
	visit func(reflect.Value) bool
	seen  map[trail.Reference]bool
}

// value visits v and its parts, and reports whether the memory of v itself has changed.
func (w *walker) value(v reflect.Value, depth int) (isChanged bool) {
	if depth > 2*trail.CommandDepthMax || w.isSeen(v) {
		return false
	}
	if isChanged = w.visit(v); IsImmutable(v.Type()) {
		return isChanged
	}
	switch v.Kind() {
	case reflect.Pointer:
		if !v.IsNil() {
			w.value(v.Elem(), depth+1)
		}
	case reflect.Interface:
		if !v.IsNil() {
			if inner := Addressable(v.Elem()); w.value(inner, depth+1) {
				v.Set(inner)
				return true
			}
		}
	case reflect.Struct:
		isMessage := IsMessage(v.Type())
		for i := range v.NumField() {
			if !isMessage || v.Field(i).CanSet() {
				isChanged = w.value(FieldOf(v, i), depth+1) || isChanged
			}
		}
	case reflect.Array, reflect.Slice:
		for i := 0; i < v.Len() && v.Type().Elem().Kind() > reflect.Complex128; i++ {
			isChanged = w.value(v.Index(i), depth+1) || isChanged
		}
	case reflect.Map:
		w.entries(v, depth+1)
	}
	return isChanged
}

func (w *walker) entries(v reflect.Value, depth int) {
	for _, key := range v.MapKeys() {
		found := v.MapIndex(key)
		if !found.IsValid() { // the key is NaN
			continue
		}
		newKey, value := Addressable(key), Addressable(found)
		isKeyChanged := w.value(newKey, depth)
		if w.value(value, depth) || isKeyChanged {
			v.SetMapIndex(key, reflect.Value{})
			v.SetMapIndex(newKey, value)
		}
	}
}

// isSeen records a reference, and reports whether it was recorded before.
func (w *walker) isSeen(v reflect.Value) bool {
	r := trail.ReferenceOf(v)
	if r.Type == nil || w.seen[r] {
		return r.Type != nil
	}
	if w.seen == nil {
		w.seen = map[trail.Reference]bool{}
	}
	w.seen[r] = true
	return false
}
