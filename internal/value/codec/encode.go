package codec

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"math"
	"reflect"
	"strconv"
	"strings"
	"sync"
	"unicode/utf8"

	"example.com/raftactor/internal/value/codec/internal/literal"
)

// A mode is the purpose of an encoding.
type mode uint8

const (
	// modePlain writes the same bytes as encoding/json in Go 1.26, but fails on invalid UTF-8 instead
	// of replacing it.
	modePlain mode = iota
	// modeResult is modePlain, except for the rare values that this would change or refuse: see
	// result.go.
	modeResult
	// modeCommand is modeResult without extended forms. It also marks each field that looks like
	// zero in JSON and is not, such as a pointer to 0: see zero.go.
	modeCommand
	// modeState loses nothing. It extends JSON where necessary: see signs.go.
	modeState
	// modeHash is for hashing, and is never decoded. It omits whatever may differ between two
	// healthy members.
	modeHash
)

// chunkBytes is the size of the pieces in which a stream is written and read.
const chunkBytes = 64 << 10

var (
	errInvalidUTF8  = errors.New("the string is not valid UTF-8: use []byte")
	errPointerToNil = errors.New("a pointer to a value that is encoded as null would arrive as a " +
		"nil pointer: use a nil pointer, or point to an empty value")
)

// An encoder appends values to its buffer.
type encoder struct {
	trail
	mode mode
	readBack
	buf   []byte
	limit sizeLimit

	// sink, if not nil, receives the buffer whenever the buffer has reached flushBytes.
	sink       io.Writer
	flushBytes int
	flushed    int64 // the number of bytes that sink has received
	// postpone, if not nil, is called instead of encoding a collection that is not empty.
	postpone func(*plan, Collection) error
	linked   linked      // the collection types that bypass postpone
	labels   *labels     // nil unless the encoder records shared pointers
	kept     *keptWriter // nil unless the state has unknown fields; with it, buf is never flushed
	slices   sliceLabels
	// frozenCount counts the collections that are encoded separately.
	frozenCount uint64

	// copiedMaps is nil unless the encoder reads a copy of a state.
	copiedMaps copiedMaps
	// followed lists the pointers and maps that package quick has met while recordsFollowed was
	// true.
	followed        []uintptr
	recordsFollowed bool

	preamble  string    // white space to write before a whole state
	summaries summaries // cached digests of large values, for modeHash
	reach     reach     // nonzero if the encoder only measures a size
	// unmeasured is the top-level command or result, until it has been measured. Once the buffer is
	// large, the encoder checks that the value does not repeat shared parts excessively, and clears
	// this field.
	unmeasured typedValue

	nonZeros int // counts the values written so far that do not look like zero
	// isInMap is true if encoding/json could not take the address of the current value, for example in
	// a map, and would therefore not call its methods with pointer receivers.
	isInMap    bool
	isInRescue bool // inside a value that is written without its marshal method
	// omitsTwins omits a zero field if the name of a second field, its twin, differs only in case.
	// encoding/json ignores case, so an UnmarshalJSON that uses it might overwrite the twin with the
	// zero.
	omitsTwins  bool
	isCorrected bool // a result may differ from what modePlain writes
	hasOwnBytes bool // a type's own method has written a part, maybe in a random order
}

// A typedValue is a value with its plan.
type typedValue struct {
	plan  *plan
	value reflect.Value
}

var encoders = sync.Pool{New: func() any { return new(encoder) }}

func newEncoder(m mode, root string) *encoder {
	e := encoders.Get().(*encoder)
	e.mode, e.flushBytes = m, chunkBytes
	if e.start(root, stateDepthMax); m == modeCommand {
		e.depthMax = commandDepthMax
	}
	return e
}

// sibling returns a new encoder with the same mode and checks as e. It looks for no flaws.
func (e *encoder) sibling() *encoder {
	other := newEncoder(e.mode, "")
	other.readBack, other.reach, other.depthMax = e.readBack, e.reach, e.depthMax
	other.flaws = nil
	return other
}

func (e *encoder) release() {
	if cap(e.buf) > 4*chunkBytes || len(e.steps) > 0 {
		return
	}
	e.start("", 0)
	steps, buf := e.steps, e.buf[:0]
	*e = encoder{} // much faster than a literal with fields
	e.steps, e.buf = steps, buf
	encoders.Put(e)
}

func (e *encoder) flush() error { return e.flushTo(e.sink) }

func (e *encoder) flushTo(w io.Writer) error {
	_, err := w.Write(e.buf)
	e.buf, e.flushed = e.buf[:0], e.position()
	return err
}

// position returns the number of bytes written so far.
func (e *encoder) position() int64 { return e.flushed + int64(len(e.buf)) }

func (e *encoder) write(s string) { e.buf = append(e.buf, s...) }

// isExtended reports whether the encoder may use all extensions of JSON in signs.go.
func (e *encoder) isExtended() bool { return e.mode >= modeState }

// child encodes a value that is nested in the current one.
func (e *encoder) child(s step, p *plan, v reflect.Value) error {
	err := e.push(s)
	if err == nil && p.isRecursive {
		err = e.checkCycle(v)
	}
	switch {
	case err != nil:
	case e.isStackFull():
		err = onNewStack(func() error { return e.element(p, v) })
	default:
		err = e.element(p, v)
	}
	switch whole := e.unmeasured; {
	case err != nil:
	case e.sink != nil && len(e.buf) >= e.flushBytes:
		err = e.flush()
	case whole.plan != nil && len(e.buf) >= measuredBytesMin:
		e.unmeasured, err = typedValue{}, checkRepeats(whole.plan, whole.value)
	}
	if err == nil {
		err = e.limit.check(len(e.buf))
	}
	if err == nil {
		e.pop()
	}
	return err
}

// element encodes the value at the end of the current path. It handles values that several places
// share.
func (e *encoder) element(p *plan, v reflect.Value) (err error) {
	switch {
	case e.mode == modeHash:
		return e.summarized(p, v)
	case e.labels != nil && e.steps[len(e.steps)-1].index >= 0:
		err = e.labelled(p, v)
	default:
		err = e.marked(p, v)
	}
	if err == nil && e.slices.numbers != nil && e.steps[len(e.steps)-1].index >= 0 {
		e.labelSlice(p, v)
	}
	return err
}

// marked encodes the value at the end of the current path. If the value is a field whose JSON may
// hide whether it is zero, marked adds white space that shows it: see zero.go.
func (e *encoder) marked(p *plan, v reflect.Value) error {
	if p.hidesZero() && e.marks() && e.isAtField() {
		return e.markedValue(p, v)
	}
	return e.value(p, v)
}

func (e *encoder) value(p *plan, v reflect.Value) error {
	switch {
	case p.form == formTime:
		return e.time(v)
	case p.form == formRaw && e.isExtended():
		return e.raw(p, v)
	case p.isOwn:
		return e.own(p, v)
	}
	return e.structure(p, v)
}

// structure encodes a value according to its kind, ignoring its type's marshal methods.
func (e *encoder) structure(p *plan, v reflect.Value) error {
	if p.form == formCollection {
		return e.collection(p, slotOf(v))
	}
	if p.kind != reflect.Pointer && !p.isBare && e.quickElement(p, v) {
		return nil
	}
	switch p.kind {
	case reflect.Struct:
		if p.form == formMessage {
			return e.message(p, v)
		}
		if e.byFields != nil && !p.isOwn && e.byFields[p.t] {
			return e.rescue(p, v)
		}
		return e.object(p.fields, v)
	case reflect.Array:
		return e.array(p, v)
	case reflect.Slice, reflect.Map, reflect.Pointer, reflect.Interface:
		return e.reference(p, v)
	}
	if !v.IsZero() {
		e.nonZeros++
	}
	return e.scalar(p, v)
}

func (e *encoder) scalar(p *plan, v reflect.Value) error {
	switch {
	case p.form == formNumber:
		return e.number(v.String())
	case p.kind == reflect.String:
		return e.string(v.String())
	case p.kind == reflect.Bool:
		e.buf = strconv.AppendBool(e.buf, v.Bool())
	case v.CanInt():
		e.buf = strconv.AppendInt(e.buf, v.Int(), 10)
	case v.CanUint():
		e.buf = strconv.AppendUint(e.buf, v.Uint(), 10)
	case v.CanFloat():
		return e.float(v.Float(), p.t.Bits())
	default:
		return fmt.Errorf("JSON has no values of kind %v", p.kind)
	}
	return nil
}

func (e *encoder) string(s string) (err error) {
	switch {
	case utf8.ValidString(s):
		e.buf, err = e.limit.appendString(e.buf, s)
	case e.extends():
		e.buf = literal.AppendBytes(append(e.buf, signScalar), []byte(s))
	default:
		return errInvalidUTF8
	}
	return err
}

func (e *encoder) float(f float64, bits int) error {
	switch {
	case !math.IsNaN(f) && !math.IsInf(f, 0):
		e.buf = literal.AppendFloat(e.buf, f, bits)
	case e.extends():
		e.buf = literal.AppendString(append(e.buf, signScalar), fmt.Sprint(f))
	default:
		return fmt.Errorf("JSON has no number %v", f)
	}
	return nil
}

// number encodes a json.Number.
func (e *encoder) number(s string) error {
	switch {
	case literal.IsNumber(s) || s == "":
		if e.write(cmp.Or(s, "0")); s == "" && e.mode == modeState {
			e.note(noteExact, string(signScalar)+`""`)
		}
	case e.extends():
		e.buf = literal.AppendBytes(append(e.buf, signScalar), []byte(s))
	default:
		return fmt.Errorf("%.40q is not a number", s)
	}
	return nil
}

// reference encodes a value that may be nil.
func (e *encoder) reference(p *plan, v reflect.Value) (err error) {
	isContainer := p.kind == reflect.Slice || p.kind == reflect.Map
	if v.IsNil() && (e.mode != modeHash || !isContainer) {
		e.write("null")
		return nil
	}
	nonZeros, wasInMap := e.nonZeros, e.isInMap
	e.isInMap = p.kind == reflect.Map || p.kind == reflect.Interface
	switch {
	case p.form == formBytes || p.form == formRaw:
		e.buf, err = e.limit.appendBytes(e.buf, v.Bytes())
		e.nonZeros += min(v.Len(), 1)
	case p.kind == reflect.Slice:
		err = e.array(p, v)
	case p.kind == reflect.Map:
		err = e.goMap(p, v)
	case p.kind == reflect.Pointer:
		err = e.pointer(p, v)
	default:
		err = e.child(step{index: -1}, planOf(v.Elem().Type()), addressable(v.Elem()))
	}
	// A program that lacks a field drops it if it looks like zero, unless it is marked. An empty slice
	// or map needs the mark only in a command, where it may mean "remove all". In a state, dropping it
	// loses nothing.
	if e.isAtField() && (e.mode == modeCommand || !isContainer || !e.copiedMaps.isEmpty(v)) {
		e.markIfZero(nonZeros)
	}
	e.isInMap = wasInMap
	return err
}

func (e *encoder) pointer(p *plan, v reflect.Value) (err error) {
	if e.kept != nil {
		defer e.kept.follow(v, len(e.steps))()
	}
	start, flushed := len(e.buf), e.flushed
	if p.elem.kind == reflect.Pointer && p.isRecursive { // guard against endless pointers to pointers
		err = e.child(step{index: -1}, p.elem, v.Elem())
	} else {
		err = e.value(p.elem, v.Elem())
	}
	if err == nil && e.mode == modeCommand && e.buf[start] == 'n' {
		return errPointerToNil
	}
	if err != nil || e.mode != modeState || e.flushed != flushed {
		return err
	}
	if target := e.buf[start:]; target[0] == signPointer || target[0] == 'n' {
		e.buf = append(e.buf[:start+1], target...)
		e.buf[start] = signPointer
		e.nonZeros++
	}
	return nil
}

func (e *encoder) array(p *plan, v reflect.Value) error {
	e.write("[")
	for i := range v.Len() {
		if e.nonZeros++; i > 0 {
			e.write(",")
		}
		if err := e.child(step{index: i}, p.elem, v.Index(i)); err != nil {
			return err
		}
	}
	e.write("]")
	return nil
}

func (e *encoder) object(fields []field, v reflect.Value) error {
	separator, wasInMap, start := "{", e.isInMap, len(e.buf)
	var embedded []byte
	for i := range fields {
		f := &fields[i]
		value := find(v, f.index)
		if !value.IsValid() || e.omits(f, value) {
			continue
		}
		e.write(separator)
		if e.write(f.quoted); f.hasTwin && e.marks() {
			e.write(exactMark)
		}
		e.buf = append(e.buf, ':')
		separator, e.isInMap = ",", wasInMap && !f.isIndirect
		encode := e.child
		if f.isQuoted && e.mode != modeHash {
			encode = e.quoted
		}
		valueStart := len(e.buf)
		if err := encode(step{name: f.goName}, f.plan, value); err != nil {
			return err
		}
		if e.kept != nil && len(f.index) > 1 {
			embedded = append(append(embedded, f.quoted...), e.buf[valueStart:]...)
		}
	}
	if e.kept != nil {
		if text := e.kept.textOf(v.Type(), e.steps, e.buf[start:], embedded); text != nil {
			e.write(separator)
			e.buf, separator = append(e.buf, text[len(","):]...), ","
			e.nonZeros++
		}
	}
	if e.isInMap = wasInMap; separator == "{" {
		e.empty()
	} else {
		e.write("}")
	}
	return nil
}

// omits reports whether a field is omitted. In a state, a field is omitted only if decoding would
// restore it exactly.
func (e *encoder) omits(f *field, v reflect.Value) bool {
	switch {
	case !e.isExtended():
		return f.isOmitted(v) && !e.keepsPointer(f.plan, v) ||
			e.omitsTwins && f.hasTwin && v.IsZero()
	case e.mode == modeHash || f.isIndirect || f.plan.form == formCollection:
		return false
	case f.plan.form == formRaw: // a nil RawMessage would come back as the text "null"
		return v.IsNil()
	// A zero struct may carry unknown fields. And a field that is missing next to an unknown one would
	// look like a rename.
	case e.kept != nil:
		return false
	}
	return f.isOmitted(v) && v.IsZero() && !(v.CanFloat() && math.Signbit(v.Float()))
}

// quoted encodes a field with the tag option "string".
func (e *encoder) quoted(s step, p *plan, v reflect.Value) error {
	start, sink, nonZeros := len(e.buf), e.sink, e.nonZeros
	e.sink = nil
	err := e.child(s, p, v)
	if e.sink = sink; p.kind == reflect.Pointer {
		p = p.elem
	}
	if err != nil || e.callsMarshaler(p) {
		return err
	}
	if whole := string(e.buf[start:]); !strings.ContainsAny(whole[:1], "n!#&*") {
		text := strings.TrimRight(whole, " \t\r\n")
		e.buf = append(literal.AppendString(e.buf[:start], text), whole[len(text):]...)
		if e.nonZeros = nonZeros + 1; e.marks() && v.IsZero() {
			e.markZero(nonZeros)
		}
	}
	return nil
}
