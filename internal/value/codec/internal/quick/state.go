package quick

import (
	"bytes"
	"reflect"
	"time"
	"unsafe"
)

// A state differs from a command in its times, in the fields that it omits, and in its notes. The
// only note that this package writes and reads is the label of a slice within the value. It
// declines each value that has a different note.

// SliceOpener begins the label of a slice, which ends with a line feed.
const SliceOpener = "\n\r "

// A StateEncoder is the codec's encoder of the state that contains a value.
type StateEncoder interface {
	// AppendTime appends the text of a time, or fails if the time needs more than a text.
	AppendTime(b []byte, t time.Time) ([]byte, error)
	// MayFollow reports whether the writer may write the target of a pointer, or the entries of a
	// map. Otherwise the whole value is declined.
	MayFollow(target unsafe.Pointer) bool
	// AppendSliceLabel appends the label of a slice with elements of the type elem, if it has one.
	// isInOrder is false within a map, whose entries the writer visits in a random order. If ok is
	// false, the whole value is declined.
	AppendSliceLabel(
		b []byte, elem reflect.Type, data unsafe.Pointer, length int, isInOrder bool,
	) (_ []byte, ok bool)
}

// AppendElement appends an addressable element of a slice, an array or a map in a state. nonZeros
// is the number of its values that do not look like zero. If ok is false, the value needs the
// codec's general path, and the result has the length of data.
func (l *Layout) AppendElement(
	data []byte, v reflect.Value, state StateEncoder,
) (_ []byte, nonZeros int, ok bool) {
	if l == nil {
		return data, 0, false
	}
	l.mustDescribe(v.Type())
	w := writer{buf: data, marks: true, state: state, root: l}
	if !w.value(l, addressOf(v), false) {
		return w.buf[:len(data)], 0, false
	}
	return w.buf, w.nonZeros, true
}

// A StateDecoder is the codec's decoder of the state that contains a value.
type StateDecoder interface {
	// SetTime parses the text of a time.
	SetTime(t *time.Time, text []byte) error
	// JoinSlice replaces an addressable slice by the first one with the same label.
	JoinSlice(label []byte, slice reflect.Value)
}

// DecodeElement decodes the struct, the slice or the map at the start of data into an addressable
// zero value, and returns the number of bytes that it has read. It returns 0, and leaves the value
// unchanged, if the codec's general path is needed, or if data ends within the value.
func (l *Layout) DecodeElement(data []byte, v reflect.Value, state StateDecoder) (read int) {
	if l == nil || len(data) == 0 || data[0] != '{' && data[0] != '[' {
		return 0
	}
	l.mustDescribe(v.Type())
	if !l.isCleared(addressOf(v)) {
		return 0
	}
	r := reader{data: data, state: state}
	if r.value(l, addressOf(v)) {
		return r.next
	}
	v.SetZero()
	return 0
}

// sliceLabel appends the label of the slice at p. The codec labels the value that it has passed.
func (w *writer) sliceLabel(l *Layout, p unsafe.Pointer) (ok bool) {
	if w.state == nil || l == w.root {
		return true
	}
	s := (*sliceHeader)(p)
	w.buf, ok = w.state.AppendSliceLabel(w.buf, l.t.Elem(), s.data, s.len, w.mapDepth == 0)
	return ok
}

// sliceLabel reads the label of the slice at p, if it has one.
func (r *reader) sliceLabel(l *Layout, p unsafe.Pointer) bool {
	if r.state == nil || !r.acceptAll(SliceOpener) {
		return true
	}
	label, _, ok := bytes.Cut(r.data[r.next:], []byte("\n"))
	if ok = ok && len(bytes.TrimLeft(label, " \t\r")) == 0; ok {
		r.state.JoinSlice(label, l.valueAt(p))
		r.next += len(label) + 1
	}
	return ok
}
