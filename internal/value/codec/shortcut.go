package codec

import (
	"reflect"

	"google.golang.org/protobuf/proto"
)

// Most protobuf commands and results are a plain pointer to a message, which needs neither an
// encoder nor a decoder. The shortcuts in this file handle that case, and leave all other values
// and all errors to the general path.

// plainMessage returns the plan of the message to which a value points, or nil.
func (p *plan) plainMessage() *plan {
	if p.kind == reflect.Pointer && p.elem.form == formMessage {
		return p.elem
	}
	return nil
}

// marshalPlainMessage returns the prefix followed by the encoding of a command or a result. It
// returns false if the shortcut does not apply.
func marshalPlainMessage(prefix []byte, p *plan, v reflect.Value, l sizeLimit) ([]byte, bool) {
	if m := p.plainMessage(); m == nil || v.IsNil() || !isPlainMessage(m, v.Elem()) {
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
func unmarshalPlainMessage(data []byte, p *plan, v reflect.Value, r rules) bool {
	m := p.plainMessage()
	if m == nil || !v.IsNil() {
		return false
	}
	message := m.newMessage()
	if !mergeMessage(data, m, message, r) {
		return false
	}
	v.Set(reflect.ValueOf(message))
	return true
}

func (p *plan) newMessage() proto.Message { return reflect.New(p.t).Interface().(proto.Message) }

// mergeMessage decodes data into an empty message with the plan p, and reports whether it has
// succeeded.
func mergeMessage(data []byte, p *plan, message proto.Message, r rules) bool {
	if len(data) > 0 && data[0] == signWhole {
		return false
	}
	options := proto.UnmarshalOptions{Merge: true, DiscardUnknown: r.rejects == 0}
	switch {
	case options.Unmarshal(data, message) != nil:
		return false
	case options.DiscardUnknown:
		return true
	case p.isFlatMessage():
		return len(message.ProtoReflect().GetUnknown()) == 0
	}
	return checkMessage(p, message) == nil
}

// hasNoInnerMessages reports whether messages of this type cannot contain other messages.
func (p *plan) hasNoInnerMessages() bool {
	d := p.newMessage().ProtoReflect().Descriptor()
	return d != nil && !mayHaveMessages(d) // a dynamic message has no descriptor yet
}
