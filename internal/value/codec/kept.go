package codec

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"hash/maphash"
	"maps"
	"reflect"
	"slices"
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
type KeptFields struct {
	byHome map[home]*unknownFields
	// places counts the structs of the last encoding, for each type that has had unknown fields.
	places map[reflect.Type]map[place]int
}

// A place tells an old struct from a new one. An element of a slice has only its content for that.
type place struct {
	home
	contentHash uint64
}

var contentSeed = maphash.MakeSeed()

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
	// refusal is the error if the fields cannot be kept.
	refusal error
}

// Decode is [Settings.Decode], and replaces the kept fields by those of the data.
func (k *KeptFields) Decode(s Settings, data []byte, state any) error {
	*k = KeptFields{}
	s.finds = k
	if _, err := s.Decode(bytes.NewReader(data), state, false); err != nil || k.byHome == nil {
		return err
	}
	// The decoder knows only whole paths. An encoding finds their homes, and shows that it reaches
	// them all, which it does not within a type that encodes itself.
	w := &keptWriter{from: k, hasWholePaths: true}
	if _, err := w.encode(s, state); err != nil {
		return err
	}
	for _, fields := range w.unwritten {
		return fields.refusal
	}
	*k = w.next
	return nil
}

// Encode returns the encoding of the state of Decode with the kept fields. It drops the fields of
// the structs that are gone, unless they may have been copied to another home.
func (k *KeptFields) Encode(s Settings, state any) ([]byte, error) {
	if len(k.byHome) == 0 {
		return s.marshalState(state)
	}
	w := &keptWriter{from: k}
	data, err := w.encode(s, state)
	if err != nil {
		return nil, err
	}
	for h, fields := range w.unwritten {
		if w.hasNew[h.t] {
			return nil, fmt.Errorf("a %v is gone and another one is new, which may be a copy "+
				"without its %w", h.t, fields.refusal)
		}
	}
	*k = w.next
	return data, nil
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
	err := d.unknown(name)
	d.peek() // the marks and notes belong to the value
	text := d.held(start)
	// The labels of shared values are numbered anew in each encoding.
	if !errors.Is(err, ErrUnknownField) || bytes.Contains(text, []byte(noteLabel)) {
		return err
	}
	fields.text = append(append(fields.text, quoted...), text...)
	fields.refusal = cmp.Or(fields.refusal, fmt.Errorf("%w %.80q in %s: deploy a program that "+
		"declares this field, and never delete or rename one", ErrUnknownField, name, d.path()))
	return nil
}

// keep records the unknown fields of a struct. If its data also lacks a field, the program may have
// renamed that field, and would continue with its zero value.
func (d *decoder) keep(p *plan, unknown unknownFields, seen *fieldSet) error {
	for i := range p.fields {
		if !seen.has(i) {
			return fmt.Errorf("the data lacks the field %q, and has the %w", p.fields[i].name,
				unknown.refusal)
		}
	}
	if d.finds.byHome == nil {
		*d.finds = newKeptFields()
	}
	d.finds.byHome[home{path: exactPath(d.steps), t: p.t}], d.finds.places[p.t] = &unknown, nil
	return nil
}

func newKeptFields() KeptFields {
	return KeptFields{map[home]*unknownFields{}, map[reflect.Type]map[place]int{}}
}

// A keptWriter adds the kept fields to one encoding.
type keptWriter struct {
	from *KeptFields
	// hasWholePaths: the homes in from begin at the state, also behind a pointer.
	hasWholePaths bool
	// next has the fields that are written, and unwritten the others.
	next      KeptFields
	unwritten map[home]*unknownFields
	// hasNew has the types with a struct at a new place.
	hasNew map[reflect.Type]bool
	// pointer is the nearest one above the present value, which has depth steps before it.
	pointer unsafe.Pointer
	depth   int
}

func (w *keptWriter) encode(s Settings, state any) ([]byte, error) {
	s.kept = w
	return s.marshalState(state)
}

// beginPass forgets an earlier pass over the state.
func (w *keptWriter) beginPass() {
	w.next, w.unwritten = newKeptFields(), maps.Clone(w.from.byHome)
	w.hasNew = map[reflect.Type]bool{}
	for t := range w.from.places {
		w.next.places[t] = map[place]int{}
	}
}

// follow makes a pointer the nearest one until leave is called.
func (w *keptWriter) follow(pointer reflect.Value, depth int) (leave func()) {
	outer, outerDepth := w.pointer, w.depth
	if pointer.Type().Elem().Size() > 0 { // otherwise all have the same address
		w.pointer, w.depth = pointer.UnsafePointer(), depth
	}
	return func() { w.pointer, w.depth = outer, outerDepth }
}

// textOf returns the unknown fields of the struct at the end of some steps, or nil. known is the
// encoding of its other fields.
func (w *keptWriter) textOf(t reflect.Type, steps []step, known []byte) []byte {
	places := w.next.places[t]
	if places == nil {
		return nil
	}
	record := func(p place, count int) {
		if places[p] = count; count > w.from.places[t][p] {
			w.hasNew[t] = true
		}
	}
	isElement := func(s step) bool { return s.name == "" && !s.key.IsValid() }
	if slices.ContainsFunc(steps[w.depth:], isElement) {
		p := place{contentHash: maphash.Bytes(contentSeed, known)}
		record(p, places[p]+1)
		return nil
	}
	now := home{w.pointer, exactPath(steps[w.depth:]), t}
	record(place{home: now}, 1) // several pointers may lead to it
	before := now
	if w.hasWholePaths {
		before = home{path: exactPath(steps), t: t}
	}
	fields := w.from.byHome[before]
	if fields == nil {
		return nil
	}
	delete(w.unwritten, before)
	w.next.byHome[now] = fields
	return fields.text
}

// exactPath is join without the method String of keys, which may be the same for two.
func exactPath(steps []step) string {
	var path strings.Builder
	for _, s := range steps {
		fmt.Fprintf(&path, "/%s%d%#v", s.name, s.index, s.key)
	}
	return path.String()
}
