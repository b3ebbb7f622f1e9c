package quick

import (
	"encoding/base64"
	"reflect"
	"strconv"
	"time"
	"unicode/utf8"
	"unsafe"

	"example.com/raftactor/internal/value/codec/internal/literal"
)

// A reader sets zero values from its input. Its methods return false to decline, and may then have
// set a part of the value.
type reader struct {
	data   []byte
	next   int // in data
	inZone func(time.Time) time.Time
}

// Decode sets an addressable value from all of data. It declines a value that is not zero, and
// leaves a value as it was if it declines. The value does not refer to data.
//
// inZone returns a time that is not in UTC in the zone that it must have. If inZone is nil, Decode
// declines such a time.
func (l *Layout) Decode(data []byte, v reflect.Value, inZone func(time.Time) time.Time) (ok bool) {
	if l == nil || !v.IsZero() {
		return false
	}
	l.mustDescribe(v.Type())
	r := reader{data: data, inZone: inZone}
	if r.value(l, addressOf(v)) {
		r.skipSpace()
		if r.next == len(data) {
			return true
		}
	}
	v.SetZero()
	return false
}

func (r *reader) skipSpace() {
	for r.next < len(r.data) && literal.IsSpace(r.data[r.next]) {
		r.next++
	}
}

// accept consumes c if it is the very next byte.
func (r *reader) accept(c byte) bool {
	if r.next == len(r.data) || r.data[r.next] != c {
		return false
	}
	r.next++
	return true
}

// acceptAll consumes text if it is the very next bytes.
func (r *reader) acceptAll(text string) bool {
	rest := r.data[r.next:]
	if len(rest) < len(text) || string(rest[:len(text)]) != text {
		return false
	}
	r.next += len(text)
	return true
}

func (r *reader) value(l *Layout, p unsafe.Pointer) bool {
	switch l.kind {
	case kindBool:
		isTrue := r.acceptAll("true")
		*(*bool)(p) = isTrue
		return isTrue || r.acceptAll("false")
	case kindInt:
		n, err := literal.ParseInt(r.number())
		l.store(p, uint64(n))
		return err == nil && l.loadInt(p) == n
	case kindUint:
		n, err := literal.ParseUint(r.number())
		l.store(p, n)
		return err == nil && l.load(p) == n
	case kindFloat:
		return r.float(l, p)
	case kindString:
		return r.string((*string)(p))
	case kindTime:
		return r.time((*time.Time)(p))
	case kindStruct:
		return r.object(l, p)
	}
	return r.acceptAll("null") || r.reference(l, p)
}

// number consumes a number, and returns its text. That is empty if the input has no valid number.
func (r *reader) number() []byte {
	rest, n := r.data[r.next:], 0
	for n < len(rest) && literal.IsDigit(rest[n]) {
		n++
	}
	digits := n
	for n < len(rest) && literal.IsInNumber(rest[n]) {
		n++
	}
	r.next += n
	isNatural := n == digits && (n == 1 || n > 1 && rest[0] != '0')
	if !isNatural && !literal.IsNumber(rest[:n]) {
		return nil
	}
	return rest[:n]
}

func (r *reader) float(l *Layout, p unsafe.Pointer) bool {
	f, err := strconv.ParseFloat(string(r.number()), 8*int(l.size))
	if l.size == 4 {
		*(*float32)(p) = float32(f)
	} else {
		*(*float64)(p) = f
	}
	return err == nil
}

// quoted consumes a string, and returns the bytes between its quotes. It declines invalid UTF-8.
func (r *reader) quoted() (text []byte, hasEscapes, ok bool) {
	if !r.accept('"') {
		return nil, false, false
	}
	rest, isASCII := r.data[r.next:], true
	for n := 0; n < len(rest); {
		n += literal.PlainLen(rest[n:])
		switch {
		case n == len(rest) || rest[n] < ' ':
			return nil, false, false
		case rest[n] == '"':
			r.next += n + 1
			return rest[:n], hasEscapes, isASCII || utf8.Valid(rest[:n])
		case rest[n] == '\\':
			hasEscapes, n = true, n+2
		default:
			isASCII, n = false, n+1
		}
	}
	return nil, false, false
}

func (r *reader) string(s *string) bool {
	text, hasEscapes, ok := r.quoted()
	if !hasEscapes {
		*s = string(text)
		return ok
	}
	// No escape sequence is shorter than its character, and only the string has the new memory.
	text, err := literal.AppendUnescaped(make([]byte, 0, len(text)), text)
	*s = unsafe.String(unsafe.SliceData(text), len(text))
	return ok && err == nil
}

func (r *reader) time(t *time.Time) bool {
	text, hasEscapes, ok := r.quoted()
	switch {
	case !ok || hasEscapes || t.UnmarshalText(text) != nil:
		return false
	case t.Location() == time.UTC:
		return true
	case r.inZone == nil:
		return false
	}
	*t = r.inZone(*t)
	return true
}

// object reads fields in the order of the struct. Any of them may be missing.
func (r *reader) object(l *Layout, p unsafe.Pointer) bool {
	if !r.accept('{') {
		return false
	}
	r.skipSpace()
	if r.accept('}') {
		return true
	}
	for i := range l.members {
		m := &l.members[i]
		if !r.acceptAll(m.prefix) {
			continue
		}
		if !r.value(m.layout, m.in(p)) {
			return false
		}
		r.skipSpace() // a mark
		if !r.accept(',') {
			return r.accept('}')
		}
	}
	return false
}

// reference reads a pointer, a slice or a map that is not nil.
func (r *reader) reference(l *Layout, p unsafe.Pointer) bool {
	switch {
	case l.kind == kindBytes:
		return r.bytes((*[]byte)(p))
	case l.elem == nil:
		return false
	case l.kind == kindSlice:
		return r.array(l, p)
	case l.kind == kindMap:
		return r.entries(l, l.valueAt(p))
	}
	target := reflect.New(l.elem.t).UnsafePointer()
	*(*unsafe.Pointer)(p) = target
	return r.value(l.elem, target)
}

func (r *reader) bytes(data *[]byte) bool {
	text, hasEscapes, ok := r.quoted()
	if !ok || hasEscapes {
		return false
	}
	var err error
	*data, err = base64.StdEncoding.AppendDecode([]byte{}, text)
	return err == nil
}

// array grows a slice as the general path does. Its capacity decides whether an append in the apply
// function changes a copy of the slice, so it must be the same on all members.
func (r *reader) array(l *Layout, p unsafe.Pointer) bool {
	if !r.accept('[') {
		return false
	}
	slice, header := l.valueAt(p), (*sliceHeader)(p)
	if r.accept(']') {
		slice.Set(reflect.MakeSlice(l.t, 0, 0))
		return true
	}
	for {
		if header.len == header.cap {
			slice.Grow(1)
		}
		header.len++
		if !r.value(l.elem, header.at(header.len-1, l.elem)) {
			return false
		}
		if !r.accept(',') {
			return r.accept(']')
		}
	}
}

func (r *reader) entries(l *Layout, m reflect.Value) bool {
	if !r.accept('{') {
		return false
	}
	m.Set(reflect.MakeMap(l.t))
	if r.accept('}') {
		return true
	}
	e := l.entries.Get().(*entry)
	defer l.release(e)
	key, value := (*string)(addressOf(e.key)), addressOf(e.value)
	for r.string(key) && r.accept(':') && r.value(l.elem, value) {
		m.SetMapIndex(e.key, e.value)
		if !r.accept(',') {
			return r.accept('}')
		}
		e.value.SetZero()
	}
	return false
}
