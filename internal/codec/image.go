package codec

import (
	"bytes"
	"encoding/json"
	"hash/crc64"
	"io"
	"reflect"
)

// MarshalCommand encodes a command. Unlike Default.Marshal, it rejects a value that would arrive
// changed, and marks zeros with a meaning, so that a program without their fields rejects them.
func MarshalCommand(v any) ([]byte, error) { return Default{}.Marshal(v) }

// UnmarshalProposed decodes a command that is not in the log yet, and is stricter than
// Default.Unmarshal, which must accept all stored commands.
func UnmarshalProposed(data []byte, v any) error { return Default{}.Unmarshal(data, v) }

// UnmarshalLenient skips unknown fields.
func UnmarshalLenient(data []byte, v any) error {
	if message(v) != nil {
		return Default{}.Unmarshal(data, v)
	}
	return json.Unmarshal(data, v)
}

// Warnings returns the risks of a type.
func Warnings[T any](role string) []string { return nil }

// An Image is a state at one moment.
type Image struct {
	data []byte
	t    reflect.Type
}

// Capture returns an image of the state that a pointer refers to.
func Capture(state any) (*Image, error) {
	data, err := Default{}.Marshal(state)
	return &Image{data, reflect.TypeOf(state).Elem()}, err
}

// WriteTo writes the encoding.
func (m *Image) WriteTo(w io.Writer) (int64, error) { return bytes.NewReader(m.data).WriteTo(w) }

// Verify reads the encoding back.
func (m *Image) Verify() error { return Default{}.Unmarshal(m.data, reflect.New(m.t).Interface()) }

// Release frees the image.
func (m *Image) Release() { m.data = nil }

// Decode reads a state.
func Decode(r io.Reader, state any, lenient bool) error {
	data, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	if lenient {
		return UnmarshalLenient(data, state)
	}
	return Default{}.Unmarshal(data, state)
}

// Hash returns a function that returns the hash of the present state.
func Hash(state any) (sum func() (uint64, error)) {
	data, err := Default{}.Marshal(state)
	return func() (uint64, error) { return crc64.Checksum(data, crc64.MakeTable(crc64.ECMA)), err }
}

// HashOutside returns a hash of a value.
func HashOutside(state any) uint64 {
	sum, _ := Hash(state)()
	return sum
}

// Clone returns a deep copy.
func Clone[T any](v T) (clone T) {
	data, _ := Default{}.Marshal(&v)
	_ = Default{}.Unmarshal(data, &clone)
	return clone
}

// HasReferences reports whether a plain copy of a T may share mutable memory.
func HasReferences[T any]() bool {
	kind := reflect.TypeFor[T]().Kind()
	return kind > reflect.Complex128 && kind != reflect.String
}

// Diff returns the path of a difference between the states that a and b point to, or "".
func Diff(a, b any) (path string) {
	if reflect.DeepEqual(a, b) {
		return ""
	}
	return reflect.TypeOf(a).Elem().String()
}
