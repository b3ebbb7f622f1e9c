package codec

import (
	"reflect"
	"strconv"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"example.com/raftactor/internal/value/codec/internal/literal"
)

// Protobuf neither writes nor reads a string that is not UTF-8, such as a text that is cut within a
// letter. In a result, such a message is sent as a copy in which each string is a Go literal.

// quotedMessage encodes a message of a result that protobuf has refused with the error refusal.
func (e *encoder) quotedMessage(v reflect.Value, refusal error) error {
	if e.mode != modeResult {
		return refusal
	}
	if _, err := blanksOf(v); err != nil { // a cycle
		return err
	}
	quoted := proto.Clone(messageOf(v))
	replaceStrings(quoted.ProtoReflect(), strconv.Quote)
	data, err := proto.MarshalOptions{Deterministic: true}.Marshal(quoted)
	if err != nil {
		return refusal
	}
	e.buf, e.isCorrected = literal.AppendBytes(append(e.buf, signScalar), data), true
	return nil
}

// quotedMessage decodes what encoder.quotedMessage has written after its sign.
func (d *decoder) quotedMessage(v reflect.Value) error {
	if err := d.message(v); err != nil {
		return err
	}
	var failure error
	replaceStrings(messageOf(v).ProtoReflect(), func(quoted string) string {
		s, err := strconv.Unquote(quoted)
		if err != nil {
			failure = err
		}
		return s
	})
	return failure
}

// replaceStrings replaces each string in a message, including the keys of maps.
func replaceStrings(m protoreflect.Message, replace func(string) string) {
	replaced := func(v protoreflect.Value) protoreflect.Value {
		switch x := v.Interface().(type) {
		case string:
			return protoreflect.ValueOfString(replace(x))
		case protoreflect.Message:
			replaceStrings(x, replace)
		}
		return v
	}
	for field, value := range m.Range {
		switch {
		case field.IsList():
			for list, i := value.List(), 0; i < list.Len(); i++ {
				list.Set(i, replaced(list.Get(i)))
			}
		case field.IsMap():
			entries := m.NewField(field)
			for key, value := range value.Map().Range {
				entries.Map().Set(replaced(key.Value()).MapKey(), replaced(value))
			}
			m.Set(field, entries)
		default:
			m.Set(field, replaced(value))
		}
	}
}
