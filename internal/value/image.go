package value

import (
	"bytes"
	"fmt"
	"io"
	"reflect"
	"sync"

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
	data []byte
	// verify decodes data at its first call, and compares the result with the captured state.
	verify func() error
}

// captureOwn encodes a state with the application's Codec. The state must not change meanwhile.
func captureOwn(own Codec, state any) (image, error) {
	data, err := own.Marshal(state)
	if err != nil {
		return nil, err
	}
	original, err := codec.RecordState(state)
	if err != nil {
		return nil, err
	}
	stateType := reflect.TypeOf(state).Elem()
	return &ownImage{data, sync.OnceValue(func() (err error) {
		defer recoverAs(&err, "the Codec")
		restored := reflect.New(stateType).Interface()
		if err := own.Unmarshal(data, restored); err != nil {
			return fmt.Errorf("the Codec cannot read the state that it has written: %w", err)
		}
		if err := original.Check(restored); err != nil {
			return fmt.Errorf("the Codec does not restore the state: %w", err)
		}
		return nil
	})}, nil
}

// WriteTo verifies the image first, so that no client gets a changed state either.
func (m *ownImage) WriteTo(w io.Writer) (int64, error) {
	if err := m.verify(); err != nil {
		return 0, err
	}
	return bytes.NewReader(m.data).WriteTo(w)
}

func (m *ownImage) Verify(io.Writer) error { return m.verify() }

func (m *ownImage) Release() { m.data, m.verify = nil, nil }
