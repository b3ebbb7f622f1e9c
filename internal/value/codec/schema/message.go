package schema

import (
	"reflect"
	"slices"
	"strings"

	"google.golang.org/protobuf/proto"
)

// IsMessage reports whether a pointer to a type is a protobuf message itself, and does not merely
// embed one.
func IsMessage(t reflect.Type) bool { return HasMessage(t) && embeddedMessage(t) == nil }

// HasMessage reports whether a struct is a protobuf message, or embeds one.
func HasMessage(t reflect.Type) bool {
	return t.Kind() == reflect.Struct &&
		reflect.PointerTo(t).Implements(reflect.TypeFor[proto.Message]())
}

// embeddedMessage returns the index of the message whose methods a struct inherits, or nil.
func embeddedMessage(t reflect.Type) []int {
	if !HasMessage(t) {
		return nil
	}
	for _, f := range reflect.VisibleFields(t) {
		if embedsMessage(f) &&
			!slices.ContainsFunc(slices.Collect(PointedAt(f.Type).Fields()), embedsMessage) {
			return f.Index
		}
	}
	return nil
}

func embedsMessage(f reflect.StructField) bool {
	return f.Anonymous && HasMessage(PointedAt(f.Type))
}

// MessageFieldName returns the Go name of a message's field, or "" if the field belongs to the
// protobuf runtime. It removes the prefix with which the opaque API hides fields, so that the name
// is the same with each API.
func MessageFieldName(f reflect.StructField) string {
	name, isOpaque := strings.CutPrefix(f.Name, "xxx_hidden_")
	if isOpaque || f.IsExported() && !strings.HasPrefix(name, "XXX_") {
		return name
	}
	return ""
}

// AsMessage returns the plan of the struct to encode if a top-level value of p's type is encoded as
// protobuf, and otherwise nil. Protobuf is used for a struct that is or embeds a message, and for a
// pointer to that struct.
func (p *Plan) AsMessage() *Plan {
	if p.Kind == reflect.Pointer {
		p = p.Elem
	}
	if p.Form == FormMessage || p.Message != nil {
		return p
	}
	return nil
}
