package codec

import (
	"encoding"
	"reflect"
	"slices"
	"strings"

	"example.com/raftactor/internal/value/codec/internal/literal"
)

// Since Go 1.27, encoding/json calls the new methods MarshalJSONTo, UnmarshalJSONFrom and
// AppendText, and knows the option embed. Stored data was written without them, and must keep its
// meaning. The codec therefore uses them only where a value would be lost otherwise:
//
//   - A type that cannot be stored by its fields is stored by its new methods (withNewMethods).
//   - A type may have only MarshalJSON or only UnmarshalJSON, which calls encoding/json. The codec
//     does the other half of the work, and leaves it to encoding/json if the two would not
//     understand each other (plan.usesNewJSON).

// newMethods records the new methods of a pointer to a type.
type newMethods struct{ marshalsTo, unmarshalsFrom, appendsText bool }

// newMethodsOf recognizes the methods by name, because GOEXPERIMENT=nojsonv2 removes their
// interfaces.
func newMethodsOf(t reflect.Type) newMethods {
	p := reflect.PointerTo(t)
	if p.NumMethod() == 0 || hasOnlyForeignMethods(t) {
		return newMethods{}
	}
	streams := func(m reflect.Method, ok bool) bool {
		return ok && m.Type.NumIn() == 2 &&
			pointedAt(m.Type.In(1)).PkgPath() == "encoding/json/jsontext"
	}
	return newMethods{
		marshalsTo:     streams(p.MethodByName("MarshalJSONTo")),
		unmarshalsFrom: streams(p.MethodByName("UnmarshalJSONFrom")),
		appendsText:    p.Implements(reflect.TypeFor[encoding.TextAppender]()),
	}
}

// withNewMethods completes m, the classic methods of t, to a pair. ok is false if m is a pair
// already, or if the new methods do not complete it.
func (m methods) withNewMethods(t reflect.Type) (_ methods, ok bool) {
	if m.marshals() && m.unmarshals() {
		return m, false
	}
	n := newMethodsOf(t)
	m.areNew, m.hasNewMarshaler = true, !m.marshals()
	m.unmarshalsJSON = m.unmarshalsJSON || n.unmarshalsFrom && !m.unmarshalsText
	m.marshalsJSON = m.marshalsJSON || n.marshalsTo && (m.unmarshalsJSON || !n.appendsText)
	m.marshalsText = m.marshalsText || n.appendsText
	m.valueMarshalsText = m.valueMarshalsText ||
		t.Implements(reflect.TypeFor[encoding.TextAppender]())
	return m, m.marshals() && m.unmarshals() && !hasMessage(t)
}

// needsNewMethods reports whether [Check] would reject a state of a type with only its classic
// methods. No data of such a type can have been stored without the new methods.
func needsNewMethods(t reflect.Type, classic methods) bool {
	isStored, embedsHidden := t.Kind() != reflect.Struct, false
	if !isStored {
		for _, f := range reflect.VisibleFields(t) {
			inner := pointedAt(f.Type)
			isStored = isStored || !isLeftOut(f) && !isFlattened(f)
			embedsHidden = embedsHidden || !isLeftOut(f) && isFlattened(f) &&
				(classic.unmarshals() || !classicMethodsOf(inner).unmarshals()) &&
				!isOpen(inner, map[reflect.Type]bool{})
		}
	}
	isLossy := embedsHidden || !isOpen(t, map[reflect.Type]bool{})
	return isLossy && !(classic.unmarshals() && isStored)
}

// hasNewFeature reports whether encoding/json treats a type differently since Go 1.27.
func hasNewFeature(t reflect.Type) bool {
	m, n := classicMethodsOf(t), newMethodsOf(t)
	if n.marshalsTo && !m.marshalsJSON || n.unmarshalsFrom && !m.unmarshalsJSON ||
		n.appendsText && !m.marshals() {
		return true
	}
	return t.Kind() == reflect.Struct &&
		slices.ContainsFunc(slices.Collect(t.Fields()), func(f reflect.StructField) bool {
			tag := strings.Split(f.Tag.Get("json"), ",")
			return validName(tag[0]) != tag[0] || slices.Contains(tag[1:], "embed")
		})
}

// appendsKey reports whether a key of a type that is stored by its structure may need AppendText,
// because UnmarshalText decodes it.
func (p *plan) appendsKey() bool {
	return p.usesNewJSON && p.unmarshalsText && newMethodsOf(p.t).appendsText
}

// asUnmarshalExpects returns structure, the encoding of a value by its fields or elements, if the
// type's unmarshal method restores the value from it. Otherwise it returns what encoding/json
// writes, if that succeeds.
func asUnmarshalExpects(p *plan, v reflect.Value, structure []byte) (_ []byte, isReplaced bool) {
	again := reflect.New(p.t).Elem()
	if decodeJSON(structure, p, again, storedRules) == nil && checkUnchanged(p, v, again) == nil {
		return structure, false
	}
	data, err := marshalJSON(p, v, noLimit)
	if err != nil {
		return structure, false
	}
	return literal.AppendCompact(nil, data), true
}
