package codec

import (
	"bytes"
	"encoding"
	"encoding/json"
	"fmt"
	"io"
	"math/big"
	"reflect"
	"strconv"
	"unicode/utf8"
)

// own encodes a value whose type has its own encoding. In a state, it reads the result back at
// once, and writes the structure instead if the value has changed.
func (e *encoder) own(p *plan, v reflect.Value) error {
	// The methods of a recursive type may be all that keeps pointers to parents out.
	canDescend := p.isOpen && (!p.isRecursive || !p.unmarshals() || p.form == formMessage)
	switch {
	case canDescend && e.mode == modeHash && p.form != formBigFloat,
		canDescend && e.isExtended() && e.isInRescue && p.isRecursive:
		return e.rescue(p, v)
	case !e.callsMarshaler(p) && !e.isExtended() && !e.readsBack(p):
		return e.structure(p, v)
	}
	start := len(e.buf)
	var err error
	if canDescend && p.isRecursive {
		err = checkDepth(p, v)
	}
	if err == nil {
		e.buf, err = appendOwn(e.buf, p, v, e.isInMap)
	}
	if err == nil && e.readsBack(p) {
		err = checkOwn(p, v, e.buf[start:], e.mode == modeCommand)
		isRescued := err != nil && p.isOpen && e.mode == modeState
		if isRescued && checkOwn(p, v, e.buf[start:], true) == nil {
			return e.rescueInNote(p, v, start)
		}
	}
	if err != nil && p.isOpen && e.isExtended() {
		e.buf = e.buf[:start]
		return e.rescue(p, v)
	}
	if e.mode == modeHash {
		e.buf = strconv.AppendUint(e.buf[:start], sumOfWords(e.buf[start:]), 16)
	}
	if own := string(e.buf[start:]); own != "0" && own != `""` && own != "false" && own != "{}" {
		e.nonZeros++
	}
	e.hasOwnBytes = true
	return err
}

// callsMarshaler reports whether a method encodes the present value.
func (e *encoder) callsMarshaler(p *plan) bool {
	useJSON, useText := p.marshalers(e.isInMap)
	return useJSON || useText
}

// marshalers returns the methods that may encode a value. In a map, encoding/json does not call
// those of the pointer. Check accepts that only for a type that is decoded by its structure.
func (p *plan) marshalers(isInMap bool) (useJSON, useText bool) {
	if isInMap && !p.unmarshals() {
		return p.valueMarshalsJSON, p.valueMarshalsText
	}
	return p.marshalsJSON, p.marshalsText
}

// readsBack reports whether the encoder checks the own encoding of a type. In a command, a type
// that can unmarshal itself decides what arrives.
func (e *encoder) readsBack(p *plan) bool {
	return e.mode == modeState && !isTrusted(p.t) || e.mode == modeCommand && !p.unmarshals()
}

// isTrusted reports whether the methods of a type are known to restore it.
func isTrusted(t reflect.Type) bool {
	return t.PkgPath() == "net/netip" || t == reflect.TypeFor[big.Int]() ||
		t == reflect.TypeFor[big.Rat]()
}

// checkDepth returns an error if a value has a cycle or is too deep for JSON. A method that encodes
// it could overflow the stack.
func checkDepth(p *plan, v reflect.Value) error {
	e := newEncoder(modeHash, "")
	defer e.release()
	e.sink, e.depthMax = io.Discard, commandDepthMax
	return e.rescue(p, v)
}

// appendOwn appends what encoding/json writes for a value whose type has its own encoding.
func appendOwn(b []byte, p *plan, v reflect.Value, isInMap bool) ([]byte, error) {
	switch useJSON, useText := p.marshalers(isInMap); {
	case useJSON:
		data, err := marshalJSON(p, v)
		if err != nil {
			return b, fmt.Errorf("MarshalJSON of %v: %w", p.t, err)
		}
		return appendCompact(b, data), nil
	case useText:
		text, err := marshalText(v)
		if err == nil && !utf8.Valid(text) {
			err = errInvalidUTF8
		}
		if err != nil {
			return b, fmt.Errorf("MarshalText of %v: %w", p.t, err)
		}
		return appendString(b, string(text)), nil
	}
	e := newEncoder(modePlain, p.t.String())
	defer e.release()
	e.isInMap = isInMap
	if err := e.structure(p, v); err != nil {
		return b, e.wrap("in", err)
	}
	return append(b, e.buf...), nil
}

func marshalJSON(p *plan, v reflect.Value) (data []byte, err error) {
	err = guarded(func() (err error) {
		data, err = v.Addr().Interface().(json.Marshaler).MarshalJSON()
		return err
	})
	if err != nil {
		return nil, err
	}
	isReplaced := bytes.Contains(data, []byte(`\ufffd`)) || bytes.Contains(data, []byte("\ufffd"))
	if isReplaced && p.form != formRaw && hasInvalidString(v) {
		return nil, errInvalidUTF8
	}
	return data, checkJSON(data)
}

func hasInvalidString(v reflect.Value) (isFound bool) {
	walk(v, func(v reflect.Value) bool {
		isFound = isFound || v.Kind() == reflect.String && !utf8.ValidString(v.String())
		return false
	})
	return isFound
}

// checkOwn returns an error if data is decoded as another value than v.
func checkOwn(p *plan, v reflect.Value, data []byte, isLoose bool) error {
	again := reflect.New(p.t).Elem()
	if err := decodeJSON(data, p, again, stateRules); err != nil {
		return notRestored(p, err)
	}
	return checkSame(p, v, again, isLoose)
}

func checkSame(p *plan, before, after reflect.Value, isLoose bool) error {
	d := differ{trail: trail{root: p.t.String(), depthMax: stateDepthMax}, isLoose: isLoose}
	if err := d.value(p, before, after); err != nil {
		return notRestored(p, fmt.Errorf("%s: %w", d.path(), err))
	}
	return nil
}

func notRestored(p *plan, err error) error {
	return fmt.Errorf("the encoding of %v does not restore it: give it a pair of methods that "+
		"does, or none: %w", p.t, err)
}

// sumOfWords is a hash of JSON that does not depend on the order of its strings and numbers. A
// method may write the elements of a set in any order.
func sumOfWords(data []byte) (sum uint64) {
	const offset, prime = 14695981039346656037, 1099511628211 // of FNV-1a
	word := uint64(offset)
	for _, c := range data {
		switch c {
		case ',', ';', '|', ' ', '"', '[', ']', '{', '}':
			sum, word = sum+(word^word>>32)*prime, offset
		default:
			word = (word ^ uint64(c)) * prime
		}
	}
	return sum + (word^word>>32)*prime
}

// raw encodes a json.RawMessage in a state, with its white space.
func (e *encoder) raw(p *plan, v reflect.Value) error {
	data := v.Bytes()
	switch e.nonZeros++; {
	case e.mode == modeHash && data == nil:
		e.write("null")
	case checkJSON(data) != nil:
		return e.rescue(p, v)
	case e.mode == modeHash:
		e.buf = appendCompact(e.buf, data)
	case isSpace(data[0]) || isSpace(data[len(data)-1]):
		return e.rescue(p, v)
	default:
		e.buf = append(e.buf, data...)
	}
	return nil
}

// rescue writes the extended form of a value whose own encoding would lose it.
func (e *encoder) rescue(p *plan, v reflect.Value) (err error) {
	if p.form == formMessage {
		return e.extendedMessage(p, v)
	}
	e.buf = append(e.buf, signStructure)
	e.nonZeros++
	wasInRescue := e.isInRescue
	switch e.isInRescue = true; {
	case p.form == formBigFloat:
		var data []byte
		data, err = pointerTo[big.Float](v).GobEncode()
		e.buf = appendBytes(e.buf, data)
	case p.kind == reflect.Struct:
		err = e.object(p.parts, v)
	default:
		err = e.structure(p, v)
	}
	e.isInRescue = wasInRescue
	return err
}

// rescued decodes an extended form after its sign.
func (d *decoder) rescued(p *plan, v reflect.Value) error {
	switch {
	case p.form == formTime:
		return d.extendedTime(v)
	case p.form == formMessage:
		return d.extendedMessage(v)
	case p.form == formBigFloat:
		data, err := d.bytes()
		if err != nil {
			return err
		}
		return guarded(func() error { return pointerTo[big.Float](v).GobDecode(data) })
	case p.kind == reflect.Struct && p.form == formKind:
		return d.object(p, p.parts, v)
	}
	return d.structure(p, v)
}

// own decodes a value whose type has its own encoding.
func (d *decoder) own(p *plan, v reflect.Value) error {
	switch next := d.peek(); {
	case p.unmarshalsJSON:
		data, err := d.raw()
		if err != nil {
			return err
		}
		return unmarshalJSON(p, v, data)
	case p.unmarshalsText && next != 'n':
		text, err := d.string()
		if err != nil {
			return err
		}
		return unmarshalText(p, v, text)
	case p.marshalsJSON && !d.isTolerant && (next == '{' || next == '['):
		return d.computed(p, v)
	}
	return d.structure(p, v)
}

// unmarshalJSON passes a copy of data, like unmarshalText. Some methods keep their argument.
func unmarshalJSON(p *plan, v reflect.Value, data []byte) error {
	if p.form == formRaw {
		v.SetBytes(bytes.Clone(data))
		return nil
	}
	err := guarded(func() error {
		return v.Addr().Interface().(json.Unmarshaler).UnmarshalJSON(bytes.Clone(data))
	})
	if err == nil && p.hasTimes {
		fixZones(v, data)
	}
	return err
}

func unmarshalText(p *plan, v reflect.Value, text []byte) error {
	err := guarded(func() error {
		return v.Addr().Interface().(encoding.TextUnmarshaler).UnmarshalText(bytes.Clone(text))
	})
	if err == nil && p.hasTimes {
		fixZones(v, text)
	}
	return err
}
