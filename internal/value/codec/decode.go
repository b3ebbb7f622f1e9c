package codec

import (
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
	"unsafe"

	"example.com/raftactor/internal/value/codec/internal/literal"
	"example.com/raftactor/internal/value/codec/internal/syntax"
	"example.com/raftactor/internal/value/codec/internal/trail"
	"example.com/raftactor/internal/value/codec/schema"
)

// rules decide what a decoder accepts.
type rules struct {
	depthMax   int
	isExtended bool    // accept the extensions of JSON
	isState    bool    // the input was written from a state
	isResult   bool    // the input is a result or an answer
	rejects    content // the kinds of value that make an unknown field an error
	// hasExactNames is true if this package has written the input, and the input is not a command.
	// Once a field has been decoded, a JSON name that differs from the field's name only in case then
	// counts as an unknown field, instead of overwriting the field.
	hasExactNames bool
	// keepsUnknown leaves the unknown fields of a protobuf message in the message, instead of
	// rejecting them.
	keepsUnknown bool

	// isLocal puts a time whose offset equals the process's offset into time.Local. onLocal, if not
	// nil, is called for each such time.
	isLocal bool
	onLocal func()
	// onDrop, if not nil, is called when an UnmarshalJSON has dropped data. Decoding fails if it
	// returns an error.
	onDrop func(error) error
	// rejectsFewerValues makes it an error if an UnmarshalJSON keeps fewer values than it has got.
	rejectsFewerValues bool
}

var (
	proposedRules = rules{
		depthMax: trail.CommandDepthMax, rejects: hasValue | hasSet | hasEmptyObject,
		onDrop: func(err error) error { return err },
	}
	storedRules  = rules{depthMax: trail.CommandDepthMax, isExtended: true, rejects: hasValue}
	lenientRules = rules{
		depthMax: trail.StateDepthMax, isExtended: true, isResult: true, hasExactNames: true,
	}
	stateRules = rules{
		depthMax: trail.StateDepthMax, isExtended: true, isState: true, rejects: hasValue | hasSet,
		hasExactNames: true,
	}
)

// A decoder decodes its input into values.
type decoder struct {
	syntax.Scanner
	trail.Trail
	rules rules

	isTolerant bool        // unknown fields do not end the decoding
	tolerated  error       // the error for the first unknown field
	finds      *KeptFields // if not nil, it gets the unknown fields
	gaps       *gaps       // if not nil, it gets the missing fields
	// skippedNames, if not nil, collects the names of the skipped members whose values are not
	// zero.
	skippedNames []string

	origin    Origin // read from the start of a state
	isStrict  bool   // strictMark follows the state
	labelled  labelledValues
	isInEntry bool // decoding an entry of a collection
	// scratch, if not nil, provides the memory for decoded strings and byte slices. The caller
	// reuses it once it has dropped the decoded value.
	scratch []byte
}

var decoders = sync.Pool{New: func() any { return new(decoder) }}

func newDecoder(data []byte, root string, r rules) *decoder {
	d := decoders.Get().(*decoder)
	d.Buf, d.rules = data, r
	d.Start(root, r.depthMax)
	return d
}

func (d *decoder) release() {
	if cap(d.Unescaped) > syntax.ChunkBytes || len(d.Steps) > 0 {
		return
	}
	d.Start("", 0)
	steps, unescaped := d.Steps, d.Unescaped
	*d = decoder{} // much faster than a literal with fields
	d.Steps, d.Unescaped = steps, unescaped
	decoders.Put(d)
}

// whole decodes all of the input.
func (d *decoder) whole(p *schema.Plan, v reflect.Value) error {
	if err := d.value(p, v); err != nil {
		return err
	}
	d.isStrict = d.Follows(strictMark)
	return d.End()
}

func (d *decoder) acceptSign(sign byte) bool { return d.rules.isExtended && d.Accept(sign) }

// open consumes the start of an object or an array.
func (d *decoder) open(c byte, p *schema.Plan) error {
	if !d.Accept(c) {
		return d.Unexpected(fmt.Sprintf("%q for %v", c, p.Type))
	}
	if len(d.Steps) >= d.DepthMax {
		return d.TooDeep()
	}
	return nil
}

// child decodes a value that is nested in the current one.
func (d *decoder) child(s trail.Step, p *schema.Plan, v reflect.Value) error {
	if d.isAtBareScalar(p) { // the common case: push the step only for an error
		err := d.scalar(p, v)
		if err != nil {
			_ = d.Push(s)
		}
		return err
	}
	err := d.Push(s)
	switch {
	case err != nil:
	case d.IsStackFull():
		err = trail.OnNewStack(func() error { return d.element(p, v) })
	default:
		err = d.element(p, v)
	}
	if err == nil {
		d.Pop()
	}
	return err
}

// isAtBareScalar reports whether the next value is a plain JSON string, number or boolean for a
// type without unmarshal methods. It is false in a state, where white space after a value may carry
// data.
func (d *decoder) isAtBareScalar(p *schema.Plan) bool {
	if !p.IsBare || d.rules.isState || len(d.Steps) >= d.DepthMax {
		return false
	}
	next := d.Peek()
	return next == '"' || literal.IsDigit(next) || next == '-' || next == 't' || next == 'f'
}

// element decodes a value. In a state, it also reads the labels that may follow the value, and
// restores the sharing that they record.
func (d *decoder) element(p *schema.Plan, v reflect.Value) error {
	if err := d.value(p, v); err != nil || !d.rules.isState {
		return err
	}
	if err := d.share(p, v); err != nil {
		return err
	}
	return d.readSliceLabel(p, v)
}

// value decodes a value. In a state, it also applies the note that may follow the value: white
// space that encodes a detail such as a time zone.
func (d *decoder) value(p *schema.Plan, v reflect.Value) error {
	if err := d.bareValue(p, v); err != nil || !d.rules.isState || !d.Follows('\n') {
		return err
	}
	return d.correct(p, v)
}

func (d *decoder) bareValue(p *schema.Plan, v reflect.Value) error {
	switch next := d.Peek(); {
	case next == syntax.SignReference && d.rules.isState:
		d.Next++
		return d.referred(p, v)
	case p.Kind == reflect.Pointer:
		return d.pointer(p, v)
	case next == syntax.SignStructure && d.acceptSign(next):
		return d.rescued(p, v)
	case p.Form == schema.FormTime && next == '"':
		text, err := d.Text()
		if err != nil {
			return err
		}
		return d.SetTime(schema.PointerTo[time.Time](v), text)
	case p.IsOwn:
		return d.own(p, v)
	}
	return d.structure(p, v)
}

func (d *decoder) pointer(p *schema.Plan, v reflect.Value) error {
	if !d.acceptSign(syntax.SignPointer) && d.Peek() == 'n' {
		return d.null(p, v)
	}
	if p.Elem.Kind == reflect.Pointer && p.IsRecursive { // guard against endless pointers to pointers
		return d.child(trail.Step{Index: -1}, p.Elem, schema.Allocated(v))
	}
	return d.value(p.Elem, schema.Allocated(v))
}

// null consumes a null, and sets the value to nil if its type allows that.
func (d *decoder) null(p *schema.Plan, v reflect.Value) error {
	switch p.Kind {
	case reflect.Pointer, reflect.Map, reflect.Slice, reflect.Interface:
		v.SetZero()
	}
	if p.Form == schema.FormCollection {
		v.SetZero()
	}
	return d.Word("null")
}

// structure decodes a value according to its kind, ignoring its type's unmarshal methods.
func (d *decoder) structure(p *schema.Plan, v reflect.Value) error {
	switch next := d.Peek(); {
	case next == 'n':
		return d.null(p, v)
	case (next == '{' || next == '[') && d.quickElement(p, v):
		return nil
	case p.Form == schema.FormCollection || p.Kind == reflect.Map:
		return d.entries(p, v)
	case p.Form == schema.FormMessage && d.rules.isResult && d.Accept(syntax.SignScalar):
		return d.quotedMessage(v)
	case p.Form == schema.FormMessage:
		return d.message(v)
	case p.Kind == reflect.Struct:
		return d.object(p, p.Fields, v)
	case p.Kind == reflect.Slice && p.Elem.Kind == reflect.Uint8 && next == '"':
		data, err := d.bytes()
		v.SetBytes(data)
		return err
	case p.Kind == reflect.Slice || p.Kind == reflect.Array:
		return d.array(p, v)
	case p.Kind == reflect.Interface:
		data, err := d.raw()
		if err != nil {
			return err
		}
		return json.Unmarshal(data, v.Addr().Interface())
	case next == syntax.SignScalar && d.acceptSign(next):
		return d.extendedScalar(p, v)
	}
	return d.scalar(p, v)
}

func (d *decoder) scalar(p *schema.Plan, v reflect.Value) error {
	switch next := d.Peek(); {
	case p.Kind == reflect.Bool:
		v.SetBool(next == 't')
		return d.Word(strconv.FormatBool(next == 't'))
	case p.Kind == reflect.String && (p.Form != schema.FormNumber || next == '"'):
		text, err := d.Text()
		if err == nil && p.Form == schema.FormNumber && !literal.IsNumber(text) {
			return fmt.Errorf("%.40q is not a number", text)
		}
		v.SetString(d.newString(text))
		return err
	}
	text, err := d.Number()
	if err != nil {
		return err
	}
	return setNumber(v, text)
}

func (d *decoder) extendedScalar(p *schema.Plan, v reflect.Value) error {
	if p.Kind == reflect.String {
		data, err := d.bytes()
		v.SetString(string(data))
		return err
	}
	text, err := d.Text()
	if err != nil {
		return err
	}
	return setNumber(v, text)
}

func (d *decoder) bytes() ([]byte, error) {
	text, err := d.Text()
	if err != nil {
		return nil, err
	}
	if d.scratch == nil {
		return base64.StdEncoding.AppendDecode([]byte{}, text)
	}
	start := len(d.scratch)
	d.scratch, err = base64.StdEncoding.AppendDecode(d.scratch, text)
	return slices.Clip(d.scratch[start:]), err
}

func (d *decoder) newString(text []byte) string {
	if d.scratch == nil || len(text) == 0 {
		return string(text)
	}
	d.scratch = append(d.scratch, text...)
	return unsafe.String(&d.scratch[len(d.scratch)-len(text)], len(text))
}

func setNumber(v reflect.Value, text []byte) error {
	switch {
	case v.CanInt():
		if n, err := literal.ParseInt(text); err == nil && !v.OverflowInt(n) {
			v.SetInt(n)
			return nil
		}
	case v.CanUint():
		if n, err := literal.ParseUint(text); err == nil && !v.OverflowUint(n) {
			v.SetUint(n)
			return nil
		}
	case v.CanFloat():
		if f, err := strconv.ParseFloat(string(text), v.Type().Bits()); err == nil {
			v.SetFloat(f)
			return nil
		}
	case v.Kind() == reflect.String: // a json.Number
		v.SetString(string(text))
		return nil
	}
	return fmt.Errorf("%.40q is not a value of %v", text, v.Type())
}

func (d *decoder) array(p *schema.Plan, v reflect.Value) error {
	if err := d.open('[', p); err != nil {
		return err
	}
	for n := 0; ; n++ {
		more, err := d.More(']', n == 0)
		if !more {
			truncate(v, n)
			return err
		}
		if p.Kind == reflect.Slice && n == v.Len() {
			v.Grow(1)
			v.SetLen(n + 1)
		}
		if n < v.Len() {
			err = d.child(trail.Step{Index: n}, p.Elem, v.Index(n))
		} else {
			err = d.surplus(n)
		}
		if err != nil {
			return err
		}
	}
}

// truncate removes the elements of a slice after the first n. In an array, it zeroes them.
func truncate(v reflect.Value, n int) {
	switch {
	case v.Kind() == reflect.Array:
		for i := n; i < v.Len(); i++ {
			v.Index(i).SetZero()
		}
	case n == 0:
		v.Set(reflect.MakeSlice(v.Type(), 0, 0))
	default:
		v.SetLen(n)
	}
}

func (d *decoder) object(p *schema.Plan, fields []schema.Field, v reflect.Value) error {
	if err := d.open('{', p); err != nil {
		return err
	}
	seen := newFieldSet(fields)
	var unknown unknownFields
	for isFirst, i := true, -1; ; isFirst = false {
		if more, err := d.More('}', isFirst); !more {
			if err == nil && d.gaps != nil {
				d.noteGaps(fields, v, seen)
			}
			if err == nil && unknown.text != nil {
				return d.keep(p, unknown, seen)
			}
			return err
		}
		var name []byte
		var err error
		if i, name, err = d.name(fields, i+1); err != nil {
			return err
		}
		known, other := i, ""
		if i >= 0 {
			seen.add(i)
		} else {
			other = string(name)
			known = d.inOtherCase(other, fields, seen)
		}
		switch {
		case known >= 0:
			err = d.field(&fields[known], v)
		case d.finds != nil && !p.IsOwn:
			err = d.keepUnknown(other, &unknown)
		default:
			err = d.unknown(other)
		}
		if err != nil {
			return err
		}
	}
}

// name consumes the name of a JSON member. It returns the index of the field with that name, or
// else -1 and the name. Fields are usually written in order, so name first tries fields[likely],
// and moves on to the next field as long as the tried one may be omitted. Only then does it search
// all fields.
func (d *decoder) name(fields []schema.Field, likely int) (index int, name []byte, err error) {
	rest := d.Buf[d.Next:]
	for i := likely; i < len(fields); i++ {
		f := &fields[i]
		if n := len(f.Quoted); n <= len(rest) && string(rest[:n]) == f.Quoted {
			d.Next += n
			return i, nil, nil
		}
		if !f.OmitsEmpty && !f.OmitsZero {
			break
		}
	}
	if name, err = d.Text(); err != nil {
		return -1, nil, err
	}
	return lookUp(fields, name, likely), name, nil
}

// lookUp returns the index of the field with a name, or -1. It starts at the likely index.
func lookUp(fields []schema.Field, name []byte, likely int) int {
	for n := range fields {
		i := likely + n
		if i >= len(fields) {
			i -= len(fields)
		}
		if fields[i].Name == string(name) {
			return i
		}
	}
	return -1
}

// A fieldSet is a bit set of field indices.
type fieldSet []uint64

// newFieldSet returns an empty set. For up to 256 fields, the compiler keeps it on the stack.
func newFieldSet(fields []schema.Field) fieldSet { return make(fieldSet, (len(fields)+63)/64) }

func (s fieldSet) add(i int)      { s[i/64] |= 1 << (i % 64) }
func (s fieldSet) has(i int) bool { return i/64 < len(s) && s[i/64]&(1<<(i%64)) != 0 }

// inOtherCase returns the index of the field whose name differs from name only in case, or -1.
// encoding/json accepts these names, too. But the program that wrote the data may have two fields,
// such as ID and Id, of which this program knows only one. inOtherCase returns -1 if the data shows
// that: schema.ExactMark follows the name, or, with hasExactNames, the field was already decoded.
func (d *decoder) inOtherCase(name string, fields []schema.Field, seen fieldSet) int {
	i := slices.IndexFunc(fields, func(f schema.Field) bool { return strings.EqualFold(f.Name, name) })
	if i < 0 || d.rules.hasExactNames && seen.has(i) || d.FollowsAll(schema.ExactMark) {
		return -1
	}
	return i
}

func (d *decoder) field(f *schema.Field, outer reflect.Value) error {
	if err := d.Expect(':'); err != nil {
		return err
	}
	s, v := trail.Step{Name: f.GoName}, schema.Create(outer, f.Index)
	if !f.IsQuoted || d.Peek() != '"' {
		return d.child(s, f.Plan, v)
	}
	if err := d.Push(s); err != nil {
		return err
	}
	err := d.quoted(f.Plan, v)
	if err == nil && d.rules.isState {
		target := schema.PlanOf(schema.PointedAt(f.Plan.Type))
		err = errors.Join(d.correct(target, reflect.Indirect(v)), d.share(f.Plan, v))
	}
	if err == nil {
		d.Pop()
	}
	return err
}

// quoted decodes a field with the tag option "string".
func (d *decoder) quoted(p *schema.Plan, v reflect.Value) error {
	text, err := d.Text()
	if err != nil {
		return err
	}
	target := p
	if p.Kind == reflect.Pointer {
		target = p.Elem
	}
	isNumeric := len(text) > 0 && (literal.IsDigit(text[0]) || text[0] == '-')
	isString := target.Kind == reflect.String && target.Form != schema.FormNumber
	if isNumeric && !isString && !target.Unmarshals() {
		return setNumber(schema.Allocated(v), text) // even with leading zeros
	}
	if err = decodeJSON(text, p, v, d.rules); err != nil && target.IsOwn {
		own := literal.AppendString(nil, string(text)) // pass the whole string to the type's method
		return decodeJSON(own, p, v, d.rules)
	}
	return err
}

// decodeJSON decodes a value from a complete piece of JSON in memory.
func decodeJSON(data []byte, p *schema.Plan, v reflect.Value, r rules) error {
	d := newDecoder(data, "", r)
	defer d.release()
	return d.whole(p, v)
}
