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

	"example.com/raftactor/internal/value/codec/alias"
	"example.com/raftactor/internal/value/codec/clone"
	"example.com/raftactor/internal/value/codec/internal/literal"
	"example.com/raftactor/internal/value/codec/internal/syntax"
	"example.com/raftactor/internal/value/codec/internal/trail"
	"example.com/raftactor/internal/value/codec/schema"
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
	// modeState loses nothing. It extends JSON where necessary: see package syntax.
	modeState
	// modeHash is for hashing, and is never decoded. It omits whatever may differ between two
	// healthy members.
	modeHash
)

var (
	errInvalidUTF8  = errors.New("the string is not valid UTF-8: use []byte")
	errPointerToNil = errors.New("a pointer to a value that is encoded as null would arrive as a " +
		"nil pointer: use a nil pointer, or point to an empty value")
)

// An encoder appends values to its buffer.
type encoder struct {
	trail.Trail
	mode mode
	readBack
	buf   []byte
	limit sizeLimit

	// sink, if not nil, receives the buffer whenever the buffer has reached flushBytes.
	sink       io.Writer
	flushBytes int
	flushed    int64 // the number of bytes that sink has received
	// postpone, if not nil, is called instead of encoding a collection that is not empty.
	postpone func(*schema.Plan, schema.Collection) error
	linked   alias.Linked // the collection types that bypass postpone
	labels   *labels      // nil unless the encoder records shared pointers
	kept     *keptWriter  // nil unless the state has unknown fields; with it, buf is never flushed
	slices   sliceLabels
	// frozenCount counts the collections that are encoded separately.
	frozenCount uint64

	// copiedMaps is nil unless the encoder reads a copy of a state.
	copiedMaps clone.Maps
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
	unmeasured schema.Typed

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

var encoders = sync.Pool{New: func() any { return new(encoder) }}

func newEncoder(m mode, root string) *encoder {
	e := encoders.Get().(*encoder)
	e.mode, e.flushBytes = m, syntax.ChunkBytes
	if e.Start(root, trail.StateDepthMax); m == modeCommand {
		e.DepthMax = trail.CommandDepthMax
	}
	return e
}

// sibling returns a new encoder with the same mode and checks as e. It looks for no flaws.
func (e *encoder) sibling() *encoder {
	other := newEncoder(e.mode, "")
	other.readBack, other.reach, other.DepthMax = e.readBack, e.reach, e.DepthMax
	other.flaws = nil
	return other
}

func (e *encoder) release() {
	if cap(e.buf) > 4*syntax.ChunkBytes || len(e.Steps) > 0 {
		return
	}
	e.Start("", 0)
	steps, buf := e.Steps, e.buf[:0]
	*e = encoder{} // much faster than a literal with fields
	e.Steps, e.buf = steps, buf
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

// isExtended reports whether the encoder may use all extensions of JSON.
func (e *encoder) isExtended() bool { return e.mode >= modeState }

// child encodes a value that is nested in the current one.
func (e *encoder) child(s trail.Step, p *schema.Plan, v reflect.Value) error {
	err := e.Push(s)
	if err == nil && p.IsRecursive {
		err = e.CheckCycle(v)
	}
	switch {
	case err != nil:
	case e.IsStackFull():
		err = trail.OnNewStack(func() error { return e.element(p, v) })
	default:
		err = e.element(p, v)
	}
	switch whole := e.unmeasured; {
	case err != nil:
	case e.sink != nil && len(e.buf) >= e.flushBytes:
		err = e.flush()
	case whole.Plan != nil && len(e.buf) >= trail.MeasuredBytesMin:
		e.unmeasured, err = schema.Typed{}, checkRepeats(whole.Plan, whole.Value)
	}
	if err == nil {
		err = e.limit.check(len(e.buf))
	}
	if err == nil {
		e.Pop()
	}
	return err
}

// element encodes the value at the end of the current path. It handles values that several places
// share.
func (e *encoder) element(p *schema.Plan, v reflect.Value) (err error) {
	switch {
	case e.mode == modeHash:
		return e.summarized(p, v)
	case e.labels != nil && e.Steps[len(e.Steps)-1].Index >= 0:
		err = e.labelled(p, v)
	default:
		err = e.marked(p, v)
	}
	if err == nil && e.slices.numbers != nil && e.Steps[len(e.Steps)-1].Index >= 0 {
		e.labelSlice(p, v)
	}
	return err
}

// marked encodes the value at the end of the current path. If the value is a field whose JSON may
// hide whether it is zero, marked adds white space that shows it: see zero.go.
func (e *encoder) marked(p *schema.Plan, v reflect.Value) error {
	if hidesZero(p) && e.marks() && e.IsAtField() {
		return e.markedValue(p, v)
	}
	return e.value(p, v)
}

func (e *encoder) value(p *schema.Plan, v reflect.Value) error {
	switch {
	case p.Form == schema.FormTime:
		return e.time(v)
	case p.Form == schema.FormRaw && e.isExtended():
		return e.raw(p, v)
	case p.IsOwn:
		return e.own(p, v)
	}
	return e.structure(p, v)
}

// structure encodes a value according to its kind, ignoring its type's marshal methods.
func (e *encoder) structure(p *schema.Plan, v reflect.Value) error {
	if p.Form == schema.FormCollection {
		return e.collection(p, schema.SlotOf(v))
	}
	if p.Kind != reflect.Pointer && !p.IsBare && e.quickElement(p, v) {
		return nil
	}
	switch p.Kind {
	case reflect.Struct:
		if p.Form == schema.FormMessage {
			return e.message(p, v)
		}
		if e.byFields != nil && !p.IsOwn && e.byFields[p.Type] {
			return e.rescue(p, v)
		}
		return e.object(p.Fields, v)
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

func (e *encoder) scalar(p *schema.Plan, v reflect.Value) error {
	switch {
	case p.Form == schema.FormNumber:
		return e.number(v.String())
	case p.Kind == reflect.String:
		return e.string(v.String())
	case p.Kind == reflect.Bool:
		e.buf = strconv.AppendBool(e.buf, v.Bool())
	case v.CanInt():
		e.buf = strconv.AppendInt(e.buf, v.Int(), 10)
	case v.CanUint():
		e.buf = strconv.AppendUint(e.buf, v.Uint(), 10)
	case v.CanFloat():
		return e.float(v.Float(), p.Type.Bits())
	default:
		return fmt.Errorf("JSON has no values of kind %v", p.Kind)
	}
	return nil
}

func (e *encoder) string(s string) (err error) {
	switch {
	case utf8.ValidString(s):
		e.buf, err = e.limit.appendString(e.buf, s)
	case e.extends():
		e.buf = literal.AppendBytes(append(e.buf, syntax.SignScalar), []byte(s))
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
		e.buf = literal.AppendString(append(e.buf, syntax.SignScalar), fmt.Sprint(f))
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
			e.note(syntax.NoteExact, string(syntax.SignScalar)+`""`)
		}
	case e.extends():
		e.buf = literal.AppendBytes(append(e.buf, syntax.SignScalar), []byte(s))
	default:
		return fmt.Errorf("%.40q is not a number", s)
	}
	return nil
}

// reference encodes a value that may be nil.
func (e *encoder) reference(p *schema.Plan, v reflect.Value) (err error) {
	isContainer := p.Kind == reflect.Slice || p.Kind == reflect.Map
	if v.IsNil() && (e.mode != modeHash || !isContainer) {
		e.write("null")
		return nil
	}
	nonZeros, wasInMap := e.nonZeros, e.isInMap
	e.isInMap = p.Kind == reflect.Map || p.Kind == reflect.Interface
	switch {
	case p.Form == schema.FormBytes || p.Form == schema.FormRaw:
		e.buf, err = e.limit.appendBytes(e.buf, v.Bytes())
		e.nonZeros += min(v.Len(), 1)
	case p.Kind == reflect.Slice:
		err = e.array(p, v)
	case p.Kind == reflect.Map:
		err = e.goMap(p, v)
	case p.Kind == reflect.Pointer:
		err = e.pointer(p, v)
	default:
		err = e.child(trail.Step{Index: -1}, schema.PlanOf(v.Elem().Type()), schema.Addressable(v.Elem()))
	}
	// A program that lacks a field drops it if it looks like zero, unless it is marked. An empty slice
	// or map needs the mark only in a command, where it may mean "remove all". In a state, dropping it
	// loses nothing.
	if e.IsAtField() && (e.mode == modeCommand || !isContainer || !e.copiedMaps.IsEmpty(v)) {
		e.markIfZero(nonZeros)
	}
	e.isInMap = wasInMap
	return err
}

func (e *encoder) pointer(p *schema.Plan, v reflect.Value) (err error) {
	if e.kept != nil {
		defer e.kept.follow(v, len(e.Steps))()
	}
	start, flushed := len(e.buf), e.flushed
	if p.Elem.Kind == reflect.Pointer && p.IsRecursive { // guard against endless pointers to pointers
		err = e.child(trail.Step{Index: -1}, p.Elem, v.Elem())
	} else {
		err = e.value(p.Elem, v.Elem())
	}
	if err == nil && e.mode == modeCommand && e.buf[start] == 'n' {
		return errPointerToNil
	}
	if err != nil || e.mode != modeState || e.flushed != flushed {
		return err
	}
	if target := e.buf[start:]; target[0] == syntax.SignPointer || target[0] == 'n' {
		e.buf = append(e.buf[:start+1], target...)
		e.buf[start] = syntax.SignPointer
		e.nonZeros++
	}
	return nil
}

func (e *encoder) array(p *schema.Plan, v reflect.Value) error {
	e.write("[")
	for i := range v.Len() {
		if e.nonZeros++; i > 0 {
			e.write(",")
		}
		if err := e.child(trail.Step{Index: i}, p.Elem, v.Index(i)); err != nil {
			return err
		}
	}
	e.write("]")
	return nil
}

func (e *encoder) object(fields []schema.Field, v reflect.Value) error {
	separator, wasInMap, start := "{", e.isInMap, len(e.buf)
	var embedded []byte
	for i := range fields {
		f := &fields[i]
		value := schema.Find(v, f.Index)
		if !value.IsValid() || e.omits(f, value) {
			continue
		}
		e.write(separator)
		if e.write(f.Quoted); f.HasTwin && e.marks() {
			e.write(schema.ExactMark)
		}
		e.buf = append(e.buf, ':')
		separator, e.isInMap = ",", wasInMap && !f.IsIndirect
		encode := e.child
		if f.IsQuoted && e.mode != modeHash {
			encode = e.quoted
		}
		valueStart := len(e.buf)
		if err := encode(trail.Step{Name: f.GoName}, f.Plan, value); err != nil {
			return err
		}
		if e.kept != nil && len(f.Index) > 1 {
			embedded = append(append(embedded, f.Quoted...), e.buf[valueStart:]...)
		}
	}
	if e.kept != nil {
		if text := e.kept.textOf(v.Type(), e.Steps, e.buf[start:], embedded); text != nil {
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
func (e *encoder) omits(f *schema.Field, v reflect.Value) bool {
	switch {
	case !e.isExtended():
		return f.IsOmitted(v) && !e.keepsPointer(f.Plan, v) ||
			e.omitsTwins && f.HasTwin && v.IsZero()
	case e.mode == modeHash || f.IsIndirect || f.Plan.Form == schema.FormCollection:
		return false
	case f.Plan.Form == schema.FormRaw: // a nil RawMessage would come back as the text "null"
		return v.IsNil()
	// A zero struct may carry unknown fields. And a field that is missing next to an unknown one would
	// look like a rename.
	case e.kept != nil:
		return false
	}
	return f.IsOmitted(v) && v.IsZero() && !(v.CanFloat() && math.Signbit(v.Float()))
}

// quoted encodes a field with the tag option "string".
func (e *encoder) quoted(s trail.Step, p *schema.Plan, v reflect.Value) error {
	start, sink, nonZeros := len(e.buf), e.sink, e.nonZeros
	e.sink = nil
	err := e.child(s, p, v)
	if e.sink = sink; p.Kind == reflect.Pointer {
		p = p.Elem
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
