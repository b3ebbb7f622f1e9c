package codec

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
	return isLeftOut(f) && !isOfProgram(path) && (!isFlat(t) || methodsOf(t).unmarshals())
}

// isSealed reports whether only the methods of a type know when two of its values are equal,
// because another module declares its fields. For example, the decimals 1.0 and 1 differ in all
// fields.
func (p *plan) isSealed() bool {
	switch {
	case !p.marshals() || !p.unmarshals() || isScalar(p.kind):
		return false
	case isOfProgram(p.t.PkgPath()): // as in "type Price decimal.Decimal"
		return p.kind == reflect.Struct && standardTypeOf(p.t) == nil &&
			slices.ContainsFunc(slices.Collect(p.t.Fields()), func(f reflect.StructField) bool {
				return isSecret(p.t, f)
			})
	}
	return !p.isOpen || !reaches(p.t, func(t reflect.Type) bool {
		return formOf(t) == formTime || t.PkgPath() != "" && isOfProgram(t.PkgPath())
	})
}

// A binaryValue saves and restores itself, like a hash or a source of random numbers.
type binaryValue interface {
	encoding.BinaryMarshaler
	encoding.BinaryUnmarshaler
}

// isStandardBinary reports whether a type of the standard library is a binaryValue. The bytes of
// other modules may vary.
func isStandardBinary(t reflect.Type) bool {
	first, _, _ := strings.Cut(t.PkgPath(), "/")
	return (first == "crypto" || first == "hash" || first == "math") &&
		reflect.PointerTo(t).Implements(reflect.TypeFor[binaryValue]())
}

func sumOfBinary(v reflect.Value) (sum uint64) {
	if !v.IsZero() {
		data, _ := v.Addr().Interface().(binaryValue).MarshalBinary() // without data, the sum is 0
		sum = sumOfBytes(data)
	}
	return sum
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

// isList reports whether a struct is a list.List or a ring.Ring.
func (a *anatomy) isList() bool {
	return a.standard == reflect.TypeFor[list.List]() || a.standard == reflect.TypeFor[ring.Ring]()
}

// listed returns the elements of a struct for which isList is true, as a []any.
func (a *anatomy) listed(v reflect.Value) (*plan, reflect.Value) {
	var all []any
	if a.standard == reflect.TypeFor[list.List]() {
		for e := pointerTo[list.List](v).Front(); e != nil; e = e.Next() {
			all = append(all, e.Value)
		}
	} else if r := *pointerTo[ring.Ring](v); r != (ring.Ring{Value: r.Value}) {
		// v may be a copy, to which the links never return.
		r.Next().Prev().Do(func(value any) { all = append(all, value) })
		all = all[1:] // the member Value
	}
	return planOf(reflect.TypeFor[[]any]()), reflect.ValueOf(&all).Elem()
}

// secrets hashes the unexported fields of another module's struct: the content of one of
// standardTypes, or else the length of a container, or else whether any of the fields is set.
func (f *fingerprinter) secrets(p *plan, v reflect.Value) (sum uint64) {
	switch a := p.anatomy(); {
	case a.isList():
		p, all := a.listed(v)
		return f.target(p, all)
	case a.standard == reflect.TypeFor[bytes.Buffer]():
		return sumOfBytes(pointerTo[bytes.Buffer](v).Bytes())
	case a.standard == reflect.TypeFor[strings.Builder]():
		return sumOfString(pointerTo[strings.Builder](v).String())
	case a.standard != nil:
		return f.leaf(planOf(a.standard), reflect.NewAt(a.standard, v.Addr().UnsafePointer()).Elem())
	}
	isSet := false
	for f := range p.t.Fields() {
		isSet = isSet || isLeftOut(f) && f.Type.PkgPath() != "sync" && !v.Field(f.Index[0]).IsZero()
	}
	if !isSet {
		return 0
	}
	sum = 1
	if container, ok := reflect.TypeAssert[interface{ Len() int }](v.Addr()); ok {
		_ = guarded(func() error { sum = uint64(container.Len()); return nil })
	}
	return sum
}

// isForeignNull reports whether another module's struct encodes itself as null, like an optional
// time that is not valid. Its remaining fields then mean nothing.
func isForeignNull(p *plan, v reflect.Value) bool {
	if !p.anatomy().isForeign || !p.marshalsJSON || !p.unmarshalsJSON {
		return false
	}
	data, err := appendOwn(nil, p, v, false)
	return err == nil && string(data) == "null"
}
