package message

import (
	"fmt"
	"reflect"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"example.com/raftactor/internal/value/codec/internal/trail"
	"example.com/raftactor/internal/value/codec/schema"
)

// DepthMax limits the number of fields, elements and keys on a path within a message. Each
// level of nested messages takes up to three steps, and protobuf decodes 10,000 levels.
const DepthMax = 3 * trail.CommandDepthMax

// Of returns the message whose struct is v.
func Of(v reflect.Value) proto.Message { return v.Addr().Interface().(proto.Message) }

// CheckKnown returns an error if a message, or one within it, has an unknown field.
func CheckKnown(p *schema.Plan, m proto.Message) error {
	if IsPlain(p, reflect.ValueOf(m).Elem()) {
		return nil
	}
	return checkFields(m.ProtoReflect())
}

// checkFields is CheckKnown through package protoreflect, which can read any message.
func checkFields(m protoreflect.Message) error {
	if unknown := m.GetUnknown(); len(unknown) > 0 {
		number, _, _ := protowire.ConsumeTag(unknown)
		return fmt.Errorf("field %d of %s is not known to this program: update all members "+
			"before a client uses the field, and never delete a field",
			number, m.Descriptor().FullName())
	}
	if !MayNest(m.Descriptor()) { // Range allocates
		return nil
	}
	return eachInnerMessage(m, checkFields)
}

// MayNest reports whether a message may contain other messages.
func MayNest(d protoreflect.MessageDescriptor) bool {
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

// Clone copies a message by encoding and decoding it. It must not copy the struct directly,
// because even readers of a message write to its internal fields.
func Clone(to, from reflect.Value) {
	var blanks []string
	var err error
	if p := schema.PlanOf(from.Type()); (p.HasContainers || p.IsRecursive) && !IsPlain(p, from) {
		blanks, err = Blanks(from)
	}
	if err != nil { // it has a cycle or is too deep, and cannot be encoded
		to.Set(from)
		return
	}
	to.SetZero()
	// proto.Merge would drop a negative zero, so it is only the fallback for a message that cannot
	// be encoded.
	data, err := proto.MarshalOptions{AllowPartial: true}.Marshal(Of(from))
	options := proto.UnmarshalOptions{
		AllowPartial: true, NoLazyDecoding: true, RecursionLimit: DepthMax,
	}
	if err != nil || options.Unmarshal(data, Of(to)) != nil {
		to.SetZero()
		proto.Merge(Of(to), Of(from))
	}
	_ = RestoreBlanks(to, blanks) // cannot fail: Blanks has just walked the original
}

// ReplaceStrings replaces each string in a message, including the keys of maps.
func ReplaceStrings(m protoreflect.Message, replace func(string) string) {
	replaced := func(v protoreflect.Value) protoreflect.Value {
		switch x := v.Interface().(type) {
		case string:
			return protoreflect.ValueOfString(replace(x))
		case protoreflect.Message:
			ReplaceStrings(x, replace)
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
