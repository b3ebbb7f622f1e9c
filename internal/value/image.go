package value

import (
	"bytes"
	"fmt"
	"io"
	"reflect"

	"example.com/raftactor/internal/value/codec"
)

// An image is a point-in-time capture of a state, which can be written later. It is safe for
// concurrent use until it is released.
type image interface {
	io.WriterTo
	// Verify returns an error if decoding the image would not restore the state. It may signal its
	// progress by empty writes to progress.
	Verify(progress io.Writer) error
	Release()
}

// An ownImage is a state that the application's Codec has encoded.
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

// Verify checks only that the data decodes, and that no Map has lost entries. It does not compare
// the states, because a Codec may omit data that the application recomputes.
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
