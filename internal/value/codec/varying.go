package codec

import "reflect"

// MayReorder reports whether equal values of a type may have different encodings, because a marshal
// method may iterate over a Go map.
func MayReorder(t reflect.Type) bool {
	isMap := func(t reflect.Type) bool { return t.Kind() == reflect.Map }
	return reaches(t, func(t reflect.Type) bool { return planOf(t).marshals() && reaches(t, isMap) })
}

// MayChangeEmpty reports whether a restored value of a type may have nil in place of an empty slice
// or map, or the reverse.
func MayChangeEmpty(t reflect.Type) bool {
	return reaches(t, func(t reflect.Type) bool {
		p := planOf(t)
		return p.form == formMessage ||
			p.isOwn && !isScalar(p.kind) && p.form != formTime && p.form != formCollection
	})
}
