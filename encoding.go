package raftactor

import (
	"bytes"
	"cmp"
	"encoding"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"reflect"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// A Codec encodes states, commands and results. It is deterministic: equal values have equal
// encodings on all members. v is always a pointer.
type Codec interface {
	Marshal(v any) ([]byte, error)
	Unmarshal(data []byte, v any) error
}

// defaultCodec encodes messages as protobuf, and other values as JSON.
type defaultCodec struct{}

// message returns the protobuf message that v points to, or nil. v can also point to a pointer to
// the message.
func message(v any) proto.Message {
	if m, ok := v.(proto.Message); ok {
		return m
	}
	elem := reflect.ValueOf(v).Elem()
	if elem.Kind() != reflect.Pointer || !elem.Type().Implements(reflect.TypeFor[proto.Message]()) {
		return nil
	}
	if elem.IsNil() {
		elem.Set(reflect.New(elem.Type().Elem()))
	}
	return elem.Interface().(proto.Message)
}

// Marshal implements [Codec].
func (defaultCodec) Marshal(v any) ([]byte, error) {
	if m := message(v); m != nil {
		return proto.MarshalOptions{Deterministic: true}.Marshal(m)
	}
	data, err := json.Marshal(v)
	if err == nil && hasInvalidUTF8(data) {
		err = fmt.Errorf("encoding %v: a string is not valid UTF-8: use []byte",
			reflect.TypeOf(v).Elem())
	}
	return data, err
}

// hasInvalidUTF8 reports whether json.Marshal has replaced a part of a string. It writes the
// replacement as an escape sequence, and a replacement character in the string as it is.
func hasInvalidUTF8(data []byte) bool {
	for {
		i := bytes.Index(data, []byte(`\ufffd`))
		if i < 0 {
			return false
		}
		backslashes := i - len(bytes.TrimRight(data[:i], `\`))
		if backslashes%2 == 0 { // otherwise they are a part of the string
			return true
		}
		data = data[i+1:]
	}
}

// Unmarshal implements [Codec]. A field that this program does not know is an error, because the
// members would otherwise have different states.
func (defaultCodec) Unmarshal(data []byte, v any) error {
	if m := message(v); m != nil {
		if err := proto.Unmarshal(data, m); err != nil {
			return err
		}
		return checkFields(m.ProtoReflect())
	}
	d := json.NewDecoder(bytes.NewReader(data))
	d.DisallowUnknownFields()
	err := d.Decode(v)
	if err != nil && strings.Contains(err.Error(), "unknown field") {
		if unmarshalNewer(data, v) {
			return nil
		}
	}
	if err != nil {
		return fmt.Errorf("decoding %v: %w", reflect.TypeOf(v).Elem(), err)
	}
	if _, err := d.Token(); !errors.Is(err, io.EOF) {
		return fmt.Errorf("decoding %v: data after the value", reflect.TypeOf(v).Elem())
	}
	return nil
}

// unmarshalNewer decodes the JSON of a newer program, and reports whether all fields that this
// program does not know are zero. They have no effect then.
func unmarshalNewer(data []byte, v any) bool {
	var before, after any
	reflect.ValueOf(v).Elem().SetZero()
	if json.Unmarshal(data, v) != nil || json.Unmarshal(data, &before) != nil {
		return false
	}
	again, err := json.Marshal(v)
	return err == nil && json.Unmarshal(again, &after) == nil && contains(after, before)
}

// contains reports whether JSON has all values of another one, except zeros.
func contains(all, some any) bool {
	switch some := some.(type) {
	case map[string]any:
		fields, _ := all.(map[string]any)
		for name, value := range some {
			if !contains(fields[name], value) {
				return false
			}
		}
		return true
	case []any:
		elements, _ := all.([]any)
		for i, value := range some {
			if i >= len(elements) || !contains(elements[i], value) {
				return false
			}
		}
		return true
	}
	return all != nil || some == nil || reflect.ValueOf(some).IsZero()
}

// checkFields returns an error if a message, or one within it, has an unknown field.
func checkFields(m protoreflect.Message) (err error) {
	if unknown := m.GetUnknown(); len(unknown) > 0 {
		number, _, _ := protowire.ConsumeTag(unknown)
		return fmt.Errorf("field %d of %s is not known to this program: update all members before "+
			"a client uses the field, and never delete a field", number, m.Descriptor().FullName())
	}
	m.Range(func(field protoreflect.FieldDescriptor, value protoreflect.Value) bool {
		switch {
		case field.IsMap():
			if field.MapValue().Message() != nil {
				value.Map().Range(func(_ protoreflect.MapKey, value protoreflect.Value) bool {
					err = checkFields(value.Message())
					return err == nil
				})
			}
		case field.Message() == nil:
		case field.IsList():
			for i := 0; i < value.List().Len() && err == nil; i++ {
				err = checkFields(value.List().Get(i).Message())
			}
		default:
			err = checkFields(value.Message())
		}
		return err == nil
	})
	return err
}

// The first byte of an encoded result.
const (
	resultValue byte = iota
	resultError
)

func encodeResult[R any](codec Codec, result R, err error) []byte {
	if err != nil {
		return fmt.Append([]byte{resultError}, err) // also if err is a nil pointer
	}
	encoded, err := codec.Marshal(&result)
	if err != nil { // the command was applied, and the members must not fail
		return fmt.Appendf([]byte{resultError}, "the result cannot be encoded as %T", result)
	}
	return append([]byte{resultValue}, encoded...)
}

func decodeResult[R any](codec Codec, data []byte) (result R, err error) {
	switch {
	case len(data) == 0:
		return result, errors.New("raftactor: the group's members run another program")
	case data[0] == resultError:
		return result, &CommandError{Reason: string(data[1:])}
	}
	return result, codec.Unmarshal(data[1:], &result)
}

// checkApply returns errors if apply is nil, or if the default codec does not restore its types.
func checkApply[S, C, R any](codec Codec, apply func(*S, C) (R, error)) (err error) {
	if apply == nil {
		err = errors.New("apply is nil")
	}
	if codec != nil {
		return err
	}
	return errors.Join(err, checkType[S]("state"), checkType[C]("command"), checkType[R]("result"))
}

// checkType returns an error if JSON does not restore all values of a type.
func checkType[T any](role string) error {
	t := reflect.TypeFor[T]()
	if message(new(T)) != nil {
		return nil
	}
	finder := lossFinder{isState: role == "state", seen: map[part]bool{}}
	if path, reason := finder.find(part{Type: t}, t.String()); reason != "" {
		return fmt.Errorf("the %s type %v: JSON does not restore %s, which %s", role, t, path,
			reason)
	}
	return nil
}

// A lossFinder looks for the parts of a type that JSON does not restore.
type lossFinder struct {
	isState bool
	seen    map[part]bool
}

// A part is a type within another one. In a map, it has no address for methods of its pointer.
type part struct {
	reflect.Type
	isInMap bool
}

// find returns the path of a lost part, and the reason.
func (l lossFinder) find(t part, path string) (lost, reason string) {
	if l.seen[t] {
		return "", ""
	}
	if l.seen[t] = true; isMarshaler(t.Type) {
		return path, marshalerFault(t)
	}
	switch t.Kind() {
	case reflect.Func, reflect.Chan, reflect.Interface, reflect.Complex64, reflect.Complex128,
		reflect.UnsafePointer, reflect.Uintptr:
		return path, fmt.Sprintf("is of kind %v", t.Kind())
	case reflect.Pointer, reflect.Slice, reflect.Array:
		return l.find(part{t.Elem(), t.isInMap && t.Kind() == reflect.Array}, path)
	case reflect.Map:
		if kind := t.Key().Kind(); kind != reflect.String && !isInteger(kind) && !isText(t.Key()) {
			return path, fmt.Sprintf("has keys of type %v: use strings or integers", t.Key())
		}
		return l.find(part{t.Elem(), true}, path+"[]")
	case reflect.Struct:
		return l.findInFields(t, path)
	}
	return "", ""
}

func (l lossFinder) findInFields(t part, path string) (lost, reason string) {
	if name := duplicateName(t.Type, map[string]bool{}); name != "" {
		return path, fmt.Sprintf("has two fields with the JSON name %q", name)
	}
	for f := range t.Fields() {
		field, tag := path+"."+f.Name, f.Tag.Get("json")
		switch {
		case !f.IsExported() && (!f.Anonymous || f.Type.Kind() != reflect.Struct):
			return field, "is not exported"
		case tag == "-":
			return field, `has the tag json:"-"`
		case l.isState && f.Type.Kind() == reflect.Map && strings.Contains(tag, ",omitempty"):
			return field, "becomes nil if it is empty: use omitzero instead of omitempty"
		}
		if lost, reason := l.find(part{f.Type, t.isInMap}, field); reason != "" {
			return lost, reason
		}
	}
	return "", ""
}

// marshalerFault returns the reason why a type's own encoding loses data, or "".
func marshalerFault(t part) string {
	encodes := func(t reflect.Type) bool {
		return t.Implements(reflect.TypeFor[json.Marshaler]()) ||
			t.Implements(reflect.TypeFor[encoding.TextMarshaler]())
	}
	if t.isInMap && !encodes(t.Type) && encodes(reflect.PointerTo(t.Type)) {
		return fmt.Sprintf("is encoded only by a pointer: use *%v in maps", t.Type)
	}
	if t.Kind() == reflect.Pointer {
		t.Type = t.Elem()
	}
	if t.Kind() == reflect.Struct {
		for f := range t.Fields() {
			switch {
			case !f.Anonymous || !encodes(f.Type) && !isMarshaler(f.Type):
			case t.NumField() == 1:
				return marshalerFault(part{Type: f.Type})
			default:
				return fmt.Sprintf("inherits the encoding of %v: give that field a name", f.Type)
			}
		}
	}
	return ""
}

// duplicateName returns a JSON name that two fields have, also in embedded structs, or "".
func duplicateName(t reflect.Type, names map[string]bool) string {
	for i := range t.NumField() {
		f := t.Field(i)
		name, _, _ := strings.Cut(f.Tag.Get("json"), ",")
		embedded := f.Type
		if embedded.Kind() == reflect.Pointer {
			embedded = embedded.Elem()
		}
		if f.Anonymous && name == "" && embedded.Kind() == reflect.Struct {
			if name := duplicateName(embedded, names); name != "" {
				return name
			}
			continue
		}
		if name = cmp.Or(name, f.Name); names[name] {
			return name
		}
		names[name] = true
	}
	return ""
}

func isInteger(kind reflect.Kind) bool { return kind >= reflect.Int && kind <= reflect.Uint64 }

// isText reports whether a type has its own encoding as text, also as the key of a map.
func isText(t reflect.Type) bool {
	return t.Implements(reflect.TypeFor[encoding.TextMarshaler]()) &&
		reflect.PointerTo(t).Implements(reflect.TypeFor[encoding.TextUnmarshaler]())
}

// isMarshaler reports whether a type has its own encoding.
func isMarshaler(t reflect.Type) bool {
	p := reflect.PointerTo(t)
	return p.Implements(reflect.TypeFor[json.Unmarshaler]()) ||
		p.Implements(reflect.TypeFor[encoding.TextUnmarshaler]())
}
