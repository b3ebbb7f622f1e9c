package codec

import (
	"reflect"

	"google.golang.org/protobuf/proto"

	"example.com/raftactor/internal/value/codec/internal/syntax"
	"example.com/raftactor/internal/value/codec/message"
	"example.com/raftactor/internal/value/codec/schema"
)

// Most protobuf commands and results are a plain pointer to a message, which needs neither an
// encoder nor a decoder. The shortcuts in this file handle that case, and leave all other values
// and all errors to the general path.

// plainMessageOf returns the plan of the message to which a value points, or nil.
func plainMessageOf(p *schema.Plan) *schema.Plan {
	if p.Kind == reflect.Pointer && p.Elem.Form == schema.FormMessage {
		return p.Elem
	}
	return nil
}

// marshalPlainMessage returns the prefix followed by the encoding of a command or a result. It
// returns false if the shortcut does not apply.
func marshalPlainMessage(
	prefix []byte, p *schema.Plan, v reflect.Value, l sizeLimit,
) ([]byte, bool) {
	if m := plainMessageOf(p); m == nil || v.IsNil() || !message.IsPlain(m, v.Elem()) {
		return nil, false
	}
	message := v.Interface().(proto.Message)
	options := proto.MarshalOptions{Deterministic: true}
	size := options.Size(message)
	if l.check(size) != nil {
		return nil, false
	}
	data := append(make([]byte, 0, len(prefix)+size), prefix...)
	options.UseCachedSize = true
	data, err := options.MarshalAppend(data, message)
	return data, err == nil
}

// unmarshalPlainMessage decodes a command or a result into a nil pointer, and reports whether it
// has succeeded.
func unmarshalPlainMessage(data []byte, p *schema.Plan, v reflect.Value, r rules) bool {
	m := plainMessageOf(p)
	if m == nil || !v.IsNil() {
		return false
	}
	message := newMessage(m)
	if !mergeMessage(data, m, message, r) {
		return false
	}
	v.Set(reflect.ValueOf(message))
	return true
}

func newMessage(p *schema.Plan) proto.Message {
	return reflect.New(p.Type).Interface().(proto.Message)
}

// mergeMessage decodes data into an empty message with the plan p, and reports whether it has
// succeeded.
func mergeMessage(data []byte, p *schema.Plan, into proto.Message, r rules) bool {
	if len(data) > 0 && data[0] == syntax.SignWhole {
		return false
	}
	options := proto.UnmarshalOptions{Merge: true, DiscardUnknown: r.rejects == 0}
	switch {
	case options.Unmarshal(data, into) != nil:
		return false
	case options.DiscardUnknown:
		return true
	case isFlatMessage(p):
		return len(into.ProtoReflect().GetUnknown()) == 0
	}
	return message.CheckKnown(p, into) == nil
}

var flatMessages = schema.NewCache[bool]()

// isFlatMessage reports whether messages of this type cannot contain other messages.
func isFlatMessage(p *schema.Plan) bool {
	return flatMessages.Of(p, func(p *schema.Plan) bool {
		d := newMessage(p).ProtoReflect().Descriptor()
		return d != nil && !message.MayNest(d) // a dynamic message has no descriptor yet
	})
}
