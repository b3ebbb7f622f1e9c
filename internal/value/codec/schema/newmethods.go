package schema

import (
	"encoding"
	"reflect"
	"slices"
	"strings"
)

// Since Go 1.27, encoding/json calls the new methods MarshalJSONTo, UnmarshalJSONFrom and
// AppendText, and knows the option embed. Stored data was written without them, and must keep its
// meaning. The codec therefore uses them only where a value would be lost otherwise:
//
//   - A type that cannot be stored by its fields is stored by its new methods (withNewMethods).
//   - A type may have only MarshalJSON or only UnmarshalJSON, which calls encoding/json. The codec
//     does the other half of the work, and leaves it to encoding/json if the two would not
//     understand each other (plan.UsesNewJSON).

// NewMethods records the new methods of a pointer to a type.
type NewMethods struct{ MarshalsTo, UnmarshalsFrom, AppendsText bool }

// NewMethodsOf recognizes the methods by name, because GOEXPERIMENT=nojsonv2 removes their
// interfaces.
func NewMethodsOf(t reflect.Type) NewMethods {
	p := reflect.PointerTo(t)
	if p.NumMethod() == 0 || hasOnlyForeignMethods(t) {
		return NewMethods{}
	}
	streams := func(m reflect.Method, ok bool) bool {
		return ok && m.Type.NumIn() == 2 &&
			PointedAt(m.Type.In(1)).PkgPath() == "encoding/json/jsontext"
	}
	return NewMethods{
		MarshalsTo:     streams(p.MethodByName("MarshalJSONTo")),
		UnmarshalsFrom: streams(p.MethodByName("UnmarshalJSONFrom")),
		AppendsText:    p.Implements(reflect.TypeFor[encoding.TextAppender]()),
	}
}

// withNewMethods completes m, the classic methods of t, to a pair. ok is false if m is a pair
// already, or if the new methods do not complete it.
func (m Methods) withNewMethods(t reflect.Type) (_ Methods, ok bool) {
	if m.Marshals() && m.Unmarshals() {
		return m, false
	}
	n := NewMethodsOf(t)
	m.AreNew, m.HasNewMarshaler = true, !m.Marshals()
	m.UnmarshalsJSON = m.UnmarshalsJSON || n.UnmarshalsFrom && !m.UnmarshalsText
	m.MarshalsJSON = m.MarshalsJSON || n.MarshalsTo && (m.UnmarshalsJSON || !n.AppendsText)
	m.MarshalsText = m.MarshalsText || n.AppendsText
	m.ValueMarshalsText = m.ValueMarshalsText ||
		t.Implements(reflect.TypeFor[encoding.TextAppender]())
	return m, m.Marshals() && m.Unmarshals() && !HasMessage(t)
}

// needsNewMethods reports whether [Check] would reject a state of a type with only its classic
// methods. No data of such a type can have been stored without the new methods.
func needsNewMethods(t reflect.Type, classic Methods) bool {
	isStored, embedsHidden := t.Kind() != reflect.Struct, false
	if !isStored {
		for _, f := range reflect.VisibleFields(t) {
			inner := PointedAt(f.Type)
			isStored = isStored || !IsLeftOut(f) && !isFlattened(f)
			embedsHidden = embedsHidden || !IsLeftOut(f) && isFlattened(f) &&
				(classic.Unmarshals() || !classicMethodsOf(inner).Unmarshals()) &&
				!isOpen(inner, map[reflect.Type]bool{})
		}
	}
	isLossy := embedsHidden || !isOpen(t, map[reflect.Type]bool{})
	return isLossy && !(classic.Unmarshals() && isStored)
}

// hasNewFeature reports whether encoding/json treats a type differently since Go 1.27.
func hasNewFeature(t reflect.Type) bool {
	m, n := classicMethodsOf(t), NewMethodsOf(t)
	if n.MarshalsTo && !m.MarshalsJSON || n.UnmarshalsFrom && !m.UnmarshalsJSON ||
		n.AppendsText && !m.Marshals() {
		return true
	}
	return t.Kind() == reflect.Struct &&
		slices.ContainsFunc(slices.Collect(t.Fields()), func(f reflect.StructField) bool {
			tag := strings.Split(f.Tag.Get("json"), ",")
			return validName(tag[0]) != tag[0] || slices.Contains(tag[1:], "embed")
		})
}

// AppendsKey reports whether a key of a type that is stored by its structure may need AppendText,
// because UnmarshalText decodes it.
func (p *Plan) AppendsKey() bool {
	return p.UsesNewJSON && p.UnmarshalsText && NewMethodsOf(p.Type).AppendsText
}
