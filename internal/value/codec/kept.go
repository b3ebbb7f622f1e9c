package codec

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"unsafe"

	"example.com/raftactor/internal/value/codec/internal/literal"
)

// KeptFields has the fields of one state that its program does not know, so that a state which a
// newer program has written outlasts a rollback. The zero value has none.
//
// A Go struct has no room for such fields, so they are kept beside the state, by the home of their
// struct. That home is the nearest pointer, and the names and keys from there. An element of a
// slice has no home, because its index changes. A state with unknown fields there does not decode.
// An unknown map or slice that is empty comes back as nil.
//
// A home is only a guess: s.Open.Number = 2 and s.Open = invoice{Number: 2} look alike, and no rule
// can tell them apart. So the fields stay at their home, and the caller gets [Doubts].
type KeptFields struct {
	// Doubts are those of the last Decode or Encode.
	Doubts Doubts

	byHome map[home]*unknownFields
	// shape is that of the last encoding.
	shape
}

// Doubts describe what may have gone wrong with unknown fields. Each is nil or the first case.
type Doubts struct {
	// Misplaced is a field that may be lost, or may now be in a struct that never had it.
	Misplaced error
	// Moved is a field that the program may have moved. Unlike Misplaced, it can arise from a state
	// that no turn has changed.
	Moved error
}

// A home identifies a struct while the program changes its state.
type home struct {
	pointer unsafe.Pointer // nil for the state itself
	path    string
	t       reflect.Type
}

// unknownFields are those of one struct.
type unknownFields struct {
	// text has the members of the JSON object, each after a comma.
	text []byte
	// names are those of the fields, and innerNames those of the fields within them.
	names, innerNames []string
	// path is that of the struct when it was decoded.
	path string
}

// quotedNames returns the names for a message.
func (f *unknownFields) quotedNames() string {
	quoted := make([]string, len(f.names))
	for i, name := range f.names {
		quoted[i] = fmt.Sprintf("%.80q", name)
	}
	return strings.Join(quoted, ", ")
}

// errorf returns an error that names the fields, and ends with the remedy.
func (f *unknownFields) errorf(format string, args ...any) error {
	return fmt.Errorf("%w %s in %s %s: deploy a program that declares %[2]s there, even if it is "+
		"unused", ErrUnknownField, f.quotedNames(), f.path, fmt.Sprintf(format, args...))
}

// replacedErrorf is errorf for fields whose values may belong into others now.
func (f *unknownFields) replacedErrorf(format string, args ...any) error {
	return fmt.Errorf("%w, and copies its value to any field that replaces it",
		f.errorf(format, args...))
}

// Decode is [Settings.Decode], and replaces the kept fields by those of the data.
func (k *KeptFields) Decode(s Settings, data []byte, state any) error {
	*k = KeptFields{}
	s.finds = k
	if _, err := s.Decode(bytes.NewReader(data), state, false); err != nil || k.byHome == nil {
		return err
	}
	if err := k.checkMoves(s, data, reflect.TypeOf(state).Elem()); err != nil {
		return err
	}
	// The decoder knows only whole paths. An encoding finds their homes, and shows that it reaches
	// them all, which it does not within a type that encodes itself.
	w := &keptWriter{from: k, hasWholePaths: true}
	if _, err := w.encode(s, state); err != nil {
		return err
	}
	if fields := first(w.unwritten, func(home) bool { return true }); fields != nil {
		return fields.errorf("cannot be kept in a slice, an array or a Map")
	}
	k.byHome, k.shape = w.written, w.shape
	return nil
}

// Encode returns the encoding of the state of Decode with the kept fields. It drops the fields of
// the structs that are gone, unless they may have been copied to a new home.
func (k *KeptFields) Encode(s Settings, state any) ([]byte, error) {
	if k.Doubts = (Doubts{}); len(k.byHome) == 0 {
		return s.marshalState(state)
	}
	w := &keptWriter{from: k}
	data, err := w.encode(s, state)
	if err != nil {
		return nil, err
	}
	if fields := first(w.unwritten, func(h home) bool { return w.hasNew[h.t] }); fields != nil {
		return nil, fields.errorf("would be lost, because its struct is gone, and a new one may " +
			"be a copy")
	}
	k.Doubts.Misplaced = w.doubt(reflect.TypeOf(state))
	k.byHome, k.shape = w.written, w.shape
	return data, nil
}

// first returns the fields with the lowest path among those whose home matches, or nil.
func first(all map[home]*unknownFields, matches func(home) bool) (found *unknownFields) {
	for h, fields := range all {
		if (found == nil || fields.path < found.path) && matches(h) {
			found = fields
		}
	}
	return found
}

func (s Settings) marshalState(state any) ([]byte, error) {
	image, err := s.Capture(state, OriginOld, nil)
	if err != nil {
		return nil, err
	}
	defer image.Release()
	var data bytes.Buffer
	_, err = image.WriteTo(&data)
	return data.Bytes(), err
}

// keepUnknown is unknown for a decoder that keeps the field.
func (d *decoder) keepUnknown(name string, fields *unknownFields) error {
	quoted := literal.AppendString([]byte(","), name)
	if d.followsAll(exactMark) {
		quoted = append(quoted, exactMark...)
	}
	start := d.hold()
	d.skippedNames = []string{}
	err := d.unknown(name)
	inner := d.skippedNames
	d.skippedNames = nil
	d.peek() // the marks and notes belong to the value
	text := d.held(start)
	// The labels of shared values are numbered anew in each encoding.
	if !errors.Is(err, ErrUnknownField) || bytes.Contains(text, []byte(noteLabel)) {
		return err
	}
	fields.text = append(append(fields.text, quoted...), text...)
	fields.names = append(fields.names, name)
	fields.innerNames = append(fields.innerNames, inner...)
	return nil
}

// keep records the unknown fields of a struct. If its data also lacks a field, the program may have
// renamed that field, and would continue with its zero value.
func (d *decoder) keep(p *plan, unknown unknownFields, seen *fieldSet) error {
	unknown.path = d.path()
	for i, f := range p.fields {
		if !seen.has(i) {
			return unknown.replacedErrorf("may have been renamed to %q, which the data lacks",
				f.name)
		}
	}
	if d.finds.byHome == nil {
		d.finds.byHome, d.finds.shape = map[home]*unknownFields{}, newShape()
	}
	d.finds.byHome[home{path: exactPath(d.steps), t: p.t}], d.finds.places[p.t] = &unknown, nil
	return nil
}

// noteDropped records a doubt if the method of a type may have dropped a field, although it has
// left as many values as it has got.
func (d *decoder) noteDropped(p *plan, before, after []byte) {
	if name := droppedName(before, after); name != "" {
		d.finds.Doubts.Misplaced = cmp.Or(d.finds.Doubts.Misplaced, fmt.Errorf("%w %.80q in %s "+
			"may be lost, because UnmarshalJSON of %v has not kept it under this name: deploy a "+
			"program that declares it, or, if the method migrates it, start the grain once "+
			"without StrictFields", ErrUnknownField, name, d.path(), p.t))
	}
}
