package codec

import (
	"bytes"
	"errors"
	"reflect"
	"time"

	"example.com/raftactor/internal/value/codec/internal/literal"
	"example.com/raftactor/internal/value/codec/internal/quick"
	"example.com/raftactor/internal/value/codec/schema"
)

// A command can be refused, but its result cannot: the command has had its effect. A result
// therefore uses an extended form for a value that JSON cannot express, such as NaN. Unlike a
// state, it never bypasses a marshal method, which may hide a secret from the caller.

// MarshalResult returns a copy of prefix, followed by the encoding of a result or an answer.
// isPlain is true if [MarshalPlain] returns the same bytes.
func MarshalResult(prefix []byte, v any) (data []byte, isPlain bool, err error) {
	p, root, err := rootOf(v)
	if err != nil {
		return nil, false, err
	}
	data, ok := marshalPlainMessage(prefix, p, root, noLimit)
	if !ok {
		data, ok = quickLayoutOf(p).Encode(prefix, root)
	}
	if ok {
		return data, true, nil
	}
	return marshalResultByPlan(prefix, p, root, modeResult)
}

// MarshalPlain is MarshalResult with the bytes and the errors of encoding/json in Go 1.26, even if
// those lose a part of the value. Members compare these bytes, so they never change.
func MarshalPlain(prefix []byte, v any) ([]byte, error) {
	p, root, err := rootOf(v)
	if err != nil {
		return nil, err
	}
	data, _, err := marshalResultByPlan(prefix, p, root, modePlain)
	return data, err
}

// marshalResultByPlan encodes a result through reflection. Unlike the fast paths, it handles every
// value.
func marshalResultByPlan(
	prefix []byte, p *schema.Plan, v reflect.Value, m mode,
) (data []byte, isPlain bool, err error) {
	e := newEncoder(m, p.Name)
	defer e.release()
	e.unmeasured = schema.Typed{Plan: p, Value: v}
	if err := e.whole(p, v); err != nil {
		return nil, false, e.Wrap("encoding", err)
	}
	data = append(append(make([]byte, 0, len(prefix)+len(e.buf)), prefix...), e.buf...)
	return data, !e.isCorrected, nil
}

// isSent reports whether the encoder writes a command or a result, which must arrive unchanged.
func (e *encoder) isSent() bool { return e.mode == modeCommand || e.mode == modeResult }

// extends reports whether the encoder may write an extended form for a value that has no JSON. The
// caller must then write one.
func (e *encoder) extends() bool {
	e.isCorrected = true
	return e.isExtended() || e.mode == modeResult
}

// keepsPointer reports whether a field stays although omitzero would leave it out. The option asks
// the target of a pointer, so a pointer to the zero time would arrive as nil.
func (e *encoder) keepsPointer(p *schema.Plan, v reflect.Value) bool {
	if !e.isSent() || p.Kind != reflect.Pointer || v.IsNil() {
		return false
	}
	data, err := appendOwn(nil, p.Elem, v.Elem(), false)
	isKept := err == nil && string(data) != "null"
	e.isCorrected = e.isCorrected || isKept
	return isKept
}

// sentStructure encodes a value of a type that has no marshal method, for its unmarshal method.
func (e *encoder) sentStructure(p *schema.Plan, v reflect.Value) error {
	start, nonZeros := len(e.buf), e.nonZeros
	if err := e.structure(p, v); err != nil {
		return err
	}
	if p.UsesNewJSON && p.Unmarshals() {
		e.isCorrected = true
		if data, isReplaced := asUnmarshalExpects(p, v, e.buf[start:]); isReplaced {
			e.buf, e.nonZeros = append(e.buf[:start], data...), nonZeros
			e.finishOwn(p, v, start)
			return e.limit.check(len(e.buf))
		}
	}
	if e.mode == modeResult && e.isCorrected && p.IsOpen && checkJSON(e.buf[start:]) != nil {
		e.buf = e.buf[:start] // the method cannot read an extended form
		return e.rescue(p, v)
	}
	return nil
}

// failedOwn encodes a part of a result whose marshal method has given no JSON, or returns err. The
// buffer ends before the value.
func (e *encoder) failedOwn(p *schema.Plan, v reflect.Value, err error) error {
	e.isCorrected = true
	useJSON, _ := p.Marshalers(e.isInMap)
	switch {
	case p.Form == schema.FormRaw:
		return e.rescue(p, v)
	case !errors.Is(err, errInvalidUTF8):
		return err
	case useJSON: // the method has replaced the invalid bytes
		data, _ := marshalJSON(p, v, noLimit)
		e.buf = literal.AppendCompact(e.buf, data)
		return checkJSON(data)
	}
	text, _ := marshalText(v)
	return e.string(string(text))
}

// correctOwnTimes corrects the times that a marshal method has written into the buffer from start
// on, if RFC 3339 has changed their instants.
func (e *encoder) correctOwnTimes(v reflect.Value, start int) {
	schema.WalkTimes(v, func(t *time.Time) bool {
		if quick.HasSecondsInOffset(*t) {
			for _, layout := range []string{time.RFC3339Nano, time.RFC3339} {
				wrong := t.AppendFormat(nil, layout)
				right := withOffsetInMinutes(*t).AppendFormat(nil, layout)
				e.buf = append(e.buf[:start], bytes.ReplaceAll(e.buf[start:], wrong, right)...)
			}
			e.isCorrected = true
		}
		return false
	})
}
