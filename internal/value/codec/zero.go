package codec

import (
	"bytes"
	"reflect"

	"example.com/raftactor/internal/value/codec/internal/quick"
	"example.com/raftactor/internal/value/codec/internal/syntax"
	"example.com/raftactor/internal/value/codec/schema"
)

// A program accepts an unknown field only if it is zero, but JSON does not always show whether a
// value is zero. Two marks after the value correct that. They are white space, so a program that
// knows the field ignores them.
const (
	// mark follows a value that looks like zero, but is not, such as a pointer to 0, or a set.
	mark = quick.Mark
	// zeroMark follows a value that is zero, but does not look like it, such as a time or an array.
	zeroMark = quick.ZeroMark
)

// marks reports whether the encoder writes marks.
func (e *encoder) marks() bool { return e.mode == modeCommand || e.mode == modeState }

// markIfZero appends mark if the value just written looks like zero. nonZeros is what e.nonZeros
// was before that value.
func (e *encoder) markIfZero(nonZeros int) {
	if e.nonZeros == nonZeros && e.marks() {
		e.buf = append(e.buf, mark)
		e.nonZeros++
	}
}

// markZero appends zeroMark to the value just written, and resets e.nonZeros to nonZeros, the count
// before that value.
func (e *encoder) markZero(nonZeros int) {
	e.write(zeroMark)
	e.nonZeros = nonZeros
}

// hidesZero reports whether the JSON of this type fails to show whether a value is zero.
func hidesZero(p *schema.Plan) bool {
	return p.IsOwn && p.Form != schema.FormMessage || p.Kind == reflect.Array ||
		p.Form == schema.FormNumber
}

// markedValue encodes a field whose JSON does not show whether it is zero, and adds the mark.
func (e *encoder) markedValue(p *schema.Plan, v reflect.Value) error {
	start, flushed, nonZeros := len(e.buf), e.flushed, e.nonZeros
	if err := e.value(p, v); err != nil {
		return err
	}
	// Also compare the encodings: a decoded zero, such as a decimal 0, need not be Go's zero value.
	if v.IsZero() || p.IsOwn && e.flushed == flushed && bytes.Equal(e.buf[start:], ownZeroOf(p)) {
		e.markZero(nonZeros)
	} else if e.mode == modeCommand || e.keepsUnknown {
		e.markIfZero(nonZeros)
	}
	return nil
}

// takesForZero reports whether a program that lacks the field would mistake own, the output of a
// marshal method, for zero, as with {"a":0}. Without a mark, that program would drop the field
// instead of keeping it. The result is always false unless the encoder keeps unknown fields.
func (e *encoder) takesForZero(own []byte) bool {
	if !e.keepsUnknown {
		return false
	}
	d := newDecoder(own, "", stateRules)
	defer d.release()
	found, err := d.skip()
	return err == nil && found&stateRules.rejects == 0
}

var ownZeros = schema.NewCache[[]byte]()

// ownZeroOf returns the own encoding of the zero value, or nil if it has none.
func ownZeroOf(p *schema.Plan) []byte {
	return ownZeros.Of(p, func(p *schema.Plan) []byte {
		data, err := appendOwn(nil, p, reflect.New(p.Type).Elem(), false)
		if err != nil {
			return nil
		}
		return data
	})
}

// empty writes a JSON object without members for a Go zero value. In a field of a command or a
// state, it writes "{ }". The space tells a program that lacks the field that the value is really
// zero: a plain {} may also be a pointer to an empty struct, or an element of a set.
func (e *encoder) empty() {
	if e.marks() && e.IsAtField() {
		e.write("{ }")
	} else {
		e.write("{}")
	}
}

// marked consumes any note after a skipped value. It returns found, corrected by the white space
// that may follow the value: mark means nonzero, and zeroMark means zero.
func (d *decoder) marked(found content) (content, error) {
	_, err := d.note(syntax.NoteExact)
	switch {
	case d.Follows(mark):
		found |= hasValue
	case d.FollowsAll(zeroMark):
		found = 0
	}
	return found, err
}
