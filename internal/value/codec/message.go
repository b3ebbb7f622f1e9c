package codec

import (
	"fmt"
	"reflect"

	"google.golang.org/protobuf/proto"

	"example.com/raftactor/internal/value/codec/internal/literal"
	"example.com/raftactor/internal/value/codec/message"
	"example.com/raftactor/internal/value/codec/schema"
)

// An extendedMessage is the extended form of a message.
type extendedMessage struct {
	Message []byte
	// Blanks lists the paths of empty maps, which protobuf restores as nil, and of nil messages in
	// lists and maps, which it restores as empty.
	Blanks []string
}

// marshalMessage returns a message as protobuf. For a state, it also returns the paths of the empty
// maps and nil elements, which protobuf does not restore.
func marshalMessage(
	p *schema.Plan, v reflect.Value, m mode, l sizeLimit,
) (x extendedMessage, err error) {
	if m == modeHash {
		x.Message, err = message.Canonical(p, v)
		return x, err
	}
	if (p.IsRecursive || p.HasContainers && m == modeState) && !message.IsPlain(p, v) {
		if x.Blanks, err = message.Blanks(v); err != nil {
			return x, err
		}
	}
	if m != modeState {
		x.Blanks = nil
	}
	if l != noLimit && l.check(proto.Size(message.Of(v))) != nil {
		return x, ErrTooLarge
	}
	x.Message, err = proto.MarshalOptions{Deterministic: true}.Marshal(message.Of(v))
	return x, err
}

func unmarshalMessage(data []byte, v reflect.Value, r rules) error {
	options, m := proto.UnmarshalOptions{DiscardUnknown: r.rejects == 0}, message.Of(v)
	if r.isState { // message.RestoreBlanks must be able to reach lazy fields
		options.RecursionLimit, options.NoLazyDecoding = message.DepthMax, true
	}
	if err := options.Unmarshal(data, m); err != nil || options.DiscardUnknown || r.keepsUnknown {
		return err
	}
	if err := message.CheckKnown(schema.PlanOf(v.Type()), m); err != nil {
		return fmt.Errorf("%w: %w", ErrUnknownField, err)
	}
	return nil
}

// message encodes a message within JSON.
func (e *encoder) message(p *schema.Plan, v reflect.Value) error {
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

func (e *encoder) extendedMessage(p *schema.Plan, v reflect.Value) error {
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
	return message.RestoreBlanks(v, x.Blanks)
}
