package codec

import (
	"fmt"
	"reflect"
	"slices"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"example.com/raftactor/internal/value/codec/internal/literal"
)

// messageDepthMax limits the number of fields, elements and keys on a path within a message. Each
// level of nested messages takes up to three steps, and protobuf decodes 10,000 levels.
const messageDepthMax = 3 * commandDepthMax

// An extendedMessage is the extended form of a message.
type extendedMessage struct {
	Message []byte
	// Blanks lists the paths of empty maps, which protobuf restores as nil, and of nil messages in
	// lists and maps, which it restores as empty.
	Blanks []string
}

// isMessage reports whether a pointer to a type is a protobuf message itself, and does not merely
// embed one.
func isMessage(t reflect.Type) bool { return hasMessage(t) && embeddedMessage(t) == nil }

func hasMessage(t reflect.Type) bool {
	return t.Kind() == reflect.Struct &&
		reflect.PointerTo(t).Implements(reflect.TypeFor[proto.Message]())
}

// embeddedMessage returns the index of the message whose methods a struct inherits, or nil.
func embeddedMessage(t reflect.Type) []int {
	if !hasMessage(t) {
		return nil
	}
	for _, f := range reflect.VisibleFields(t) {
		if embedsMessage(f) &&
			!slices.ContainsFunc(slices.Collect(pointedAt(f.Type).Fields()), embedsMessage) {
			return f.Index
		}
	}
	return nil
}

func embedsMessage(f reflect.StructField) bool {
	return f.Anonymous && hasMessage(pointedAt(f.Type))
}

// messageFieldName returns the Go name of a message's field, or "" if the field belongs to the
// protobuf runtime. It removes the prefix with which the opaque API hides fields, so that the name
// is the same with each API.
func messageFieldName(f reflect.StructField) string {
	name, isOpaque := strings.CutPrefix(f.Name, "xxx_hidden_")
	if isOpaque || f.IsExported() && !strings.HasPrefix(name, "XXX_") {
		return name
	}
	return ""
}

func messageOf(v reflect.Value) proto.Message { return v.Addr().Interface().(proto.Message) }

// marshalMessage returns a message as protobuf. For a state, it also returns the paths of the empty
// maps and nil elements, which protobuf does not restore.
func marshalMessage(p *plan, v reflect.Value, m mode, l sizeLimit) (x extendedMessage, err error) {
	if (p.isRecursive || p.hasContainers && m == modeState) && !isPlainMessage(p, v) {
		if x.Blanks, err = blanksOf(v); err != nil {
			return x, err
		}
	}
	if m != modeState {
		x.Blanks = nil
	}
	if l != noLimit && l.check(proto.Size(messageOf(v))) != nil {
		return x, ErrTooLarge
	}
	message := messageOf(v)
	if m == modeHash {
		message = canonicalMessage(message)
	}
	x.Message, err = proto.MarshalOptions{Deterministic: true}.Marshal(message)
	return x, err
}

func unmarshalMessage(data []byte, v reflect.Value, r rules) error {
	options, m := proto.UnmarshalOptions{DiscardUnknown: r.rejects == 0}, messageOf(v)
	if r.isState { // restoreBlanks must be able to reach lazy fields
		options.RecursionLimit, options.NoLazyDecoding = messageDepthMax, true
	}
	if err := options.Unmarshal(data, m); err != nil || options.DiscardUnknown || r.keepsUnknown {
		return err
	}
	return checkMessage(planOf(v.Type()), m)
}

// message encodes a message within JSON.
func (e *encoder) message(p *plan, v reflect.Value) error {
	x, err := marshalMessage(p, v, e.mode, e.limit)
	if err != nil {
		return e.quotedMessage(v, err)
	}
	if e.nonZeros += min(len(x.Message), 1); x.Blanks != nil {
		return e.extended(&extendedMessage{x.Message, x.Blanks})
	}
	e.buf = literal.AppendBytes(e.buf, x.Message)
	return nil
}

func (e *encoder) extendedMessage(p *plan, v reflect.Value) error {
	x, err := marshalMessage(p, v, e.mode, e.limit)
	if err != nil {
		return err
	}
	return e.extended(&x)
}

func (d *decoder) message(v reflect.Value) error {
	data, err := d.bytes()
	if err != nil {
		return err
	}
	return unmarshalMessage(data, v, d.rules)
}

func (d *decoder) extendedMessage(v reflect.Value) error {
	var x extendedMessage
	if err := d.extended(&x); err != nil {
		return err
	}
	if err := unmarshalMessage(x.Message, v, d.rules); err != nil {
		return err
	}
	return restoreBlanks(v, x.Blanks)
}

// checkMessage returns an error if a message, or one within it, has an unknown field.
func checkMessage(p *plan, m proto.Message) error {
	if isPlainMessage(p, reflect.ValueOf(m).Elem()) {
		return nil
	}
	return checkFields(m.ProtoReflect())
}

// checkFields is checkMessage through package protoreflect, which can read any message.
func checkFields(m protoreflect.Message) error {
	if unknown := m.GetUnknown(); len(unknown) > 0 {
		number, _, _ := protowire.ConsumeTag(unknown)
		return fmt.Errorf("%w: field %d of %s is not known to this program: update all members "+
			"before a client uses the field, and never delete a field",
			ErrUnknownField, number, m.Descriptor().FullName())
	}
	if !mayHaveMessages(m.Descriptor()) { // Range allocates
		return nil
	}
	return eachInnerMessage(m, checkFields)
}

func mayHaveMessages(d protoreflect.MessageDescriptor) bool {
	fields := d.Fields()
	for i := range fields.Len() {
		if fields.Get(i).Message() != nil {
			return true
		}
	}
	return d.ExtensionRanges().Len() > 0
}

// eachInnerMessage visits the messages in the fields of m, up to the first error.
func eachInnerMessage(m protoreflect.Message, visit func(protoreflect.Message) error) (err error) {
	m.Range(func(field protoreflect.FieldDescriptor, value protoreflect.Value) bool {
		switch {
		case field.IsMap():
			if field.MapValue().Message() != nil {
				value.Map().Range(func(_ protoreflect.MapKey, value protoreflect.Value) bool {
					err = visit(value.Message())
					return err == nil
				})
			}
		case field.Message() == nil:
		case field.IsList():
			for i := 0; i < value.List().Len() && err == nil; i++ {
				err = visit(value.List().Get(i).Message())
			}
		default:
			err = visit(value.Message())
		}
		return err == nil
	})
	return err
}
