package schema

import (
	"encoding"
	"encoding/json"
	"math/big"
	"reflect"
	"slices"
	"uuid"
)

// Methods records the methods of a pointer to a type.
type Methods struct {
	MarshalsJSON, MarshalsText     bool
	UnmarshalsJSON, UnmarshalsText bool
	// These methods have a value receiver, so encoding/json also calls them on values in a map.
	ValueMarshalsJSON, ValueMarshalsText bool
	// AreNew is set if the methods include one that Go 1.26 did not call. HasNewMarshaler is set if
	// that is the marshal method.
	AreNew, HasNewMarshaler bool
}

// Marshals reports whether the type has a marshal method.
func (m Methods) Marshals() bool { return m.MarshalsJSON || m.MarshalsText }

// Unmarshals reports whether the type has an unmarshal method.
func (m Methods) Unmarshals() bool { return m.UnmarshalsJSON || m.UnmarshalsText }

// methodsOf returns the methods by which a type is encoded and decoded.
func methodsOf(t reflect.Type) Methods {
	classic := classicMethodsOf(t)
	if m, ok := classic.withNewMethods(t); ok && needsNewMethods(t, classic) {
		return m
	}
	return classic
}

// classicMethodsOf returns the methods that encoding/json called in Go 1.26.
func classicMethodsOf(t reflect.Type) Methods {
	if hasOnlyForeignMethods(t) {
		return Methods{}
	}
	p := reflect.PointerTo(t)
	return Methods{
		MarshalsJSON:      p.Implements(reflect.TypeFor[json.Marshaler]()),
		MarshalsText:      p.Implements(reflect.TypeFor[encoding.TextMarshaler]()),
		UnmarshalsJSON:    p.Implements(reflect.TypeFor[json.Unmarshaler]()),
		UnmarshalsText:    p.Implements(reflect.TypeFor[encoding.TextUnmarshaler]()),
		ValueMarshalsJSON: t.Implements(reflect.TypeFor[json.Marshaler]()),
		ValueMarshalsText: t.Implements(reflect.TypeFor[encoding.TextMarshaler]()),
	}
}

// hasOnlyForeignMethods reports whether the methods of a type are meant for other encoders.
func hasOnlyForeignMethods(t reflect.Type) bool {
	return hasSlot(t) || t == reflect.TypeFor[json.Number]()
}

// Marshalers reports which marshal methods may encode a value. For a value in a map, encoding/json
// does not call methods with a pointer receiver. The codec imitates that only for a type without an
// unmarshal method: an unmarshal method expects the marshal method's output.
func (p *Plan) Marshalers(isInMap bool) (useJSON, useText bool) {
	if isInMap && !p.Unmarshals() {
		return p.ValueMarshalsJSON, p.ValueMarshalsText
	}
	return p.MarshalsJSON, p.MarshalsText
}

// HasOwnGraph reports whether a type may manage its own pointer graph: it is recursive, and has
// methods to marshal and unmarshal itself. These methods may omit pointers to parents and restore
// them, while following the fields would run into a cycle.
func (p *Plan) HasOwnGraph() bool {
	return p.IsRecursive && p.Marshals() && p.Unmarshals() && p.Form != FormMessage
}

// IsTrusted reports whether the methods of a type are known to restore it.
func IsTrusted(t reflect.Type) bool {
	return IsUUID(t) || t.PkgPath() == "net/netip" || t == reflect.TypeFor[big.Int]() ||
		t == reflect.TypeFor[big.Rat]()
}

// IsUUID reports whether a type is the UUID of the standard library.
func IsUUID(t reflect.Type) bool { return t == reflect.TypeFor[uuid.UUID]() }

// MayReorder reports whether equal values of a type may have different encodings, because a marshal
// method may iterate over a Go map.
func MayReorder(t reflect.Type) bool {
	isMap := func(t reflect.Type) bool { return t.Kind() == reflect.Map }
	return Reaches(t, func(t reflect.Type) bool { return PlanOf(t).Marshals() && Reaches(t, isMap) })
}

// MayReferToItself reports whether a decoded value of a type may contain a pointer to its own
// memory, so that a shallow copy depends on the original. Only unmarshal methods create such
// pointers. The method of a tree, for example, may point each child to its parent.
func MayReferToItself(t reflect.Type) bool {
	switch form := FormOf(t); {
	case form != FormKind:
		return form == FormCollection
	case methodsOf(t).Unmarshals():
		return Reaches(t, func(t reflect.Type) bool { return !IsScalar(t.Kind()) && !IsInline(t) })
	}
	return IsInline(t) && slices.ContainsFunc(Within(t), MayReferToItself)
}
