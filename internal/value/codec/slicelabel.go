package codec

import (
	"bytes"
	"errors"
	"math/bits"
	"reflect"
	"strings"
	"unsafe"

	"example.com/raftactor/internal/value/codec/internal/quick"
	"example.com/raftactor/internal/value/codec/internal/trail"
	"example.com/raftactor/internal/value/codec/schema"
)

// Two slices with the same address and length are one slice: each occurrence is written in full,
// and followed by the same label. Programs share constant slices among very many entries, so these
// labels are cheaper than the labels of pointers (shared.go). A scan finds the shared slices before
// the encoding (package alias), package quick writes and reads their labels, and a label takes one
// byte for each bit of its number.
//
// A slice's label has its own opener, and comes after all other white space. Release 0.12 thus
// skips it like any white space, and can keep an unknown field that contains one.

const (
	sliceOpener = quick.SliceOpener
	// sliceScopeSeparator precedes the scope in the label of a slice within a frozen entry.
	sliceScopeSeparator = "\r"
)

// sliceLabels numbers the shared slices of a state, or of one entry of a frozen collection.
type sliceLabels struct {
	// numbers contains the shared slices, with 0 for those that were not written yet.
	numbers map[trail.MemoryID]uint64
	last    uint64
	// scope is 0 for a state. For entries, it makes their labels unique in the state.
	scope uint64
}

// reset begins the labels of a value with these shared slices.
func (l *sliceLabels) reset(shared []trail.MemoryID) {
	if l.numbers = nil; len(shared) > 0 {
		l.numbers = make(map[trail.MemoryID]uint64, len(shared))
	}
	for _, id := range shared {
		l.numbers[id] = 0
	}
}

// labelSlice appends the label of a value that is a shared slice, or points to one.
func (e *encoder) labelSlice(p *schema.Plan, v reflect.Value) {
	if p, v = pointedSlice(p, v); p != nil {
		e.buf, _ = e.AppendSliceLabel(e.buf, p.Elem.Type, v.UnsafePointer(), v.Len(), true)
	}
}

// pointedSlice returns the slice that a value is or points to, or a nil plan.
func pointedSlice(p *schema.Plan, v reflect.Value) (*schema.Plan, reflect.Value) {
	// A recursive type may consist of endless pointers to pointers.
	for p.Kind == reflect.Pointer && (p.Elem.Kind == reflect.Slice || !p.IsRecursive) && !v.IsNil() {
		p, v = p.Elem, v.Elem()
	}
	if p.Kind != reflect.Slice {
		return nil, v
	}
	return p, v
}

// AppendSliceLabel implements [quick.StateEncoder].
func (e *encoder) AppendSliceLabel(
	b []byte, elem reflect.Type, data unsafe.Pointer, length int, isInOrder bool,
) (_ []byte, ok bool) {
	l := &e.slices
	if l.numbers == nil {
		return b, true
	}
	id := trail.MemoryID{Address: data, Length: length, Type: trail.TypeAddress(elem)}
	number, isShared := l.numbers[id]
	switch {
	case !isShared:
		return b, true
	case number == 0 && !isInOrder: // equal states must have equal bytes
		return b, false
	case number == 0:
		l.last++
		number, l.numbers[id] = l.last, l.last
	}
	if b = appendBits(append(b, sliceOpener...), number); l.scope != 0 {
		b = appendBits(append(b, sliceScopeSeparator...), l.scope)
	}
	return append(b, '\n'), true
}

func appendBits(b []byte, n uint64) []byte {
	for i := bits.Len64(n) - 1; i >= 0; i-- {
		b = append(b, " \t"[n>>i&1])
	}
	return b
}

// readSliceLabel reads the label of a value that is a slice, or points to one, if it has a label.
func (d *decoder) readSliceLabel(p *schema.Plan, v reflect.Value) error {
	if p, v = pointedSlice(p, v); p == nil {
		return nil
	}
	d.skipMarks()
	if !d.FollowsAll(sliceOpener) {
		return nil
	}
	end := len(sliceOpener)
	for d.Has(end) && strings.IndexByte(" \t"+sliceScopeSeparator, d.Buf[d.Next+end]) >= 0 {
		end++
	}
	if !d.Has(end) || d.Buf[d.Next+end] != '\n' {
		return errors.New("incomplete label after a slice")
	}
	d.JoinSlice(d.Buf[d.Next+len(sliceOpener):d.Next+end], v)
	d.Next += end + 1
	return nil
}

// JoinSlice implements [quick.StateDecoder]. It leaves the slice alone if the program has since
// changed the type of its elements.
func (d *decoder) JoinSlice(label []byte, slice reflect.Value) {
	scope := &d.labelled.inState
	if bytes.Contains(label, []byte(sliceScopeSeparator)) {
		scope = &d.labelled.inEntry
	}
	slice.SetCap(slice.Len()) // an append at one place must not overwrite one at a different place
	switch first, ok := (*scope)[string(label)]; {
	case !ok:
		remember(scope, string(label), slice)
	case first.Type().Elem() == slice.Type().Elem() && first.Len() == slice.Len():
		*schema.AddressIn(slice) = first.UnsafePointer()
	}
}

// cutSliceLabel returns an encoding before and after its first label of a slice, and the label's
// number, which is 0 if there is none.
func cutSliceLabel(data []byte) (before, after []byte, number uint64) {
	before, rest, _ := bytes.Cut(data, []byte(sliceOpener))
	label, after, _ := bytes.Cut(rest, []byte("\n"))
	digits, _, _ := bytes.Cut(label, []byte(sliceScopeSeparator))
	for _, c := range digits {
		if number <<= 1; c == '\t' {
			number++
		}
	}
	return before, after, number
}
