// Package codec is the default encoding of states, commands and results.
package codec

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"reflect"
	"strings"

	"google.golang.org/protobuf/proto"
)

// Default encodes messages as protobuf, and other values as JSON.
type Default struct{}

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

// Marshal implements raftactor.Codec.
func (Default) Marshal(v any) ([]byte, error) {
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

// Unmarshal implements raftactor.Codec. A field that this program does not know is an error, because the
// members would otherwise have different states.
func (Default) Unmarshal(data []byte, v any) error {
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
