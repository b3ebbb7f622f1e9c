package codec

import (
	"reflect"
	"strconv"

	"google.golang.org/protobuf/proto"

	"example.com/raftactor/internal/value/codec/internal/literal"
	"example.com/raftactor/internal/value/codec/internal/syntax"
	"example.com/raftactor/internal/value/codec/message"
)

// Protobuf neither writes nor reads a string that is not UTF-8, such as a text that is cut within a
// letter. In a result, such a message is sent as a copy in which each string is a Go literal.

// quotedMessage encodes a message of a result that protobuf has refused with the error refusal.
func (e *encoder) quotedMessage(v reflect.Value, refusal error) error {
	if e.mode != modeResult {
		return refusal
	}
	if _, err := message.Blanks(v); err != nil { // a cycle
		return err
	}
	quoted := proto.Clone(message.Of(v))
	message.ReplaceStrings(quoted.ProtoReflect(), strconv.Quote)
	data, err := proto.MarshalOptions{Deterministic: true}.Marshal(quoted)
	if err != nil {
		return refusal
	}
	e.buf, e.isCorrected = literal.AppendBytes(append(e.buf, syntax.SignScalar), data), true
	return nil
}

// quotedMessage decodes what encoder.quotedMessage has written after its sign.
func (d *decoder) quotedMessage(v reflect.Value) error {
	if err := d.message(v); err != nil {
		return err
	}
	var failure error
	message.ReplaceStrings(message.Of(v).ProtoReflect(), func(quoted string) string {
		s, err := strconv.Unquote(quoted)
		if err != nil {
			failure = err
		}
		return s
	})
	return failure
}
