package schema

import (
	"bytes"
	"container/list"
	"container/ring"
	"encoding"
	"math/big"
	"reflect"
	"slices"
	"strings"
)

// A program cannot tag the unexported fields of another module's struct, and their memory may
// differ between equal values. This file contains what the checks can still learn about them.

// isSecret reports whether JSON omits a field whose meaning only another module knows. A struct
// that consists of scalars has no secrets. Nor has an atomic value or a random generator, whose
// memory is its value.
func isSecret(t reflect.Type, f reflect.StructField) bool {
	path := f.PkgPath
	if f.IsExported() {
		path = t.PkgPath()
	}
	if path == "sync/atomic" || path == "math/rand" || path == "math/rand/v2" {
		return false
	}
	return IsLeftOut(f) && !isOfProgram(path) && (!IsFlat(t) || methodsOf(t).Unmarshals())
}

// isSealed reports whether only the methods of a type know when two of its values are equal,
// because another module declares its fields. For example, the decimals 1.0 and 1 differ in all
// fields.
func (p *Plan) isSealed() bool {
	switch {
	case !p.Marshals() || !p.Unmarshals() || IsScalar(p.Kind):
		return false
	case isOfProgram(p.Type.PkgPath()): // as in "type Price decimal.Decimal"
		return p.Kind == reflect.Struct && standardTypeOf(p.Type) == nil &&
			slices.ContainsFunc(slices.Collect(p.Type.Fields()), func(f reflect.StructField) bool {
				return isSecret(p.Type, f)
			})
	}
	return !p.IsOpen || !Reaches(p.Type, func(t reflect.Type) bool {
		return FormOf(t) == FormTime || t.PkgPath() != "" && isOfProgram(t.PkgPath())
	})
}

// A BinaryValue saves and restores itself, like a hash or a source of random numbers.
type BinaryValue interface {
	encoding.BinaryMarshaler
	encoding.BinaryUnmarshaler
}

// isStandardBinary reports whether a type of the standard library is a BinaryValue. The bytes of
// other modules may vary.
func isStandardBinary(t reflect.Type) bool {
	first, _, _ := strings.Cut(t.PkgPath(), "/")
	return (first == "crypto" || first == "hash" || first == "math") &&
		reflect.PointerTo(t).Implements(reflect.TypeFor[BinaryValue]())
}

// standardTypes lists the structs with secrets whose content a fingerprint can read.
var standardTypes = []reflect.Type{
	reflect.TypeFor[list.List](), reflect.TypeFor[ring.Ring](),
	reflect.TypeFor[bytes.Buffer](), reflect.TypeFor[strings.Builder](),
	reflect.TypeFor[big.Int](), reflect.TypeFor[big.Rat](), reflect.TypeFor[big.Float](),
}

// standardTypeOf returns the one of standardTypes that a struct is, or is defined as, or else nil.
func standardTypeOf(t reflect.Type) reflect.Type {
	if i := slices.IndexFunc(standardTypes, t.ConvertibleTo); i >= 0 {
		return standardTypes[i]
	}
	return nil
}

// IsList reports whether a struct is a list.List or a ring.Ring.
func (a *Anatomy) IsList() bool {
	return a.Standard == reflect.TypeFor[list.List]() || a.Standard == reflect.TypeFor[ring.Ring]()
}

// Listed returns the elements of a struct for which IsList is true, as a []any.
func (a *Anatomy) Listed(v reflect.Value) (*Plan, reflect.Value) {
	var all []any
	if a.Standard == reflect.TypeFor[list.List]() {
		for e := PointerTo[list.List](v).Front(); e != nil; e = e.Next() {
			all = append(all, e.Value)
		}
	} else if r := *PointerTo[ring.Ring](v); r != (ring.Ring{Value: r.Value}) {
		// v may be a copy, to which the links never return.
		r.Next().Prev().Do(func(value any) { all = append(all, value) })
		all = all[1:] // the member Value
	}
	return PlanOf(reflect.TypeFor[[]any]()), reflect.ValueOf(&all).Elem()
}
