package codec

import "reflect"

// MayReorder reports whether equal values of a type may have different encodings, because a marshal
// method may iterate over a Go map.
func MayReorder(t reflect.Type) bool {
	isMap := func(t reflect.Type) bool { return t.Kind() == reflect.Map }
	return reaches(t, func(t reflect.Type) bool { return planOf(t).marshals() && reaches(t, isMap) })
}
