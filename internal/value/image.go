package value

import (
	"bytes"
	"fmt"
	"io"
	"reflect"

	"example.com/raftactor/internal/value/codec"
)

// An image is a state at one moment. It is safe for concurrent use until its release.
type image interface {
	io.WriterTo
	// Verify returns an error if the encoding does not restore the state. It may make empty writes
	// to progress.
	Verify(progress io.Writer) error
	Release()
}

// An ownImage is a state in the program's Codec.
type ownImage struct {
	codec     Codec
	stateType reflect.Type
	data      []byte
	// entries is the number of entries in all Maps of the state.
	entries int
}

func (m *ownImage) WriteTo(w io.Writer) (int64, error) {
	return bytes.NewReader(m.data).WriteTo(w)
}

// Verify does not compare the states: a Codec may leave out what the program computes again.
func (m *ownImage) Verify(io.Writer) error {
	restored := reflect.New(m.stateType).Interface()
	if err := m.codec.Unmarshal(m.data, restored); err != nil {
		return fmt.Errorf("the Codec cannot read the state that it has written: %w", err)
	}
	if n := codec.CountEntries(restored); n < m.entries {
		return fmt.Errorf("the Codec restores %d of the %d entries in the state's Maps: have it "+
			"call their MarshalJSON and UnmarshalJSON", n, m.entries)
	}
	return nil
}

func (m *ownImage) Release() { m.data = nil }
