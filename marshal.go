package raftactor

import (
	"bytes"
	"fmt"
	"reflect"
	"sync"

	"example.com/raftactor/internal/value/codec"
)

// stateSettings are the codec's settings for MarshalState and UnmarshalState. They are strict: it
// is an error if a type's own methods change the data. A Value only logs a warning by default, so
// that existing programs keep working, but no program relies on that in MarshalState.
var stateSettings = codec.Settings{Zones: codec.ZonesFixed, IsStrict: true}

// checkedStates caches the result of codec.Check, an error or nil, for each reflect.Type.
var checkedStates sync.Map

// MarshalState encodes a state as the snapshot of a [Value] does. Use it with [UnmarshalState] for
// the snapshots of your own state machine.
//
// A protobuf message is encoded as protobuf. Other types are encoded as JSON, with extensions for
// what plain JSON would lose. Equal states have equal bytes. MarshalState fails for a type that
// UnmarshalState could not restore.
func MarshalState[S any](state *S) ([]byte, error) {
	return marshalState(state, reflect.TypeFor[S]())
}

// UnmarshalState replaces a state with one that [MarshalState] has encoded. An unknown field is an
// error unless it is zero, so that an older program never drops data.
func UnmarshalState[S any](data []byte, state *S) error {
	*state = *new(S)
	if _, err := stateSettings.Decode(bytes.NewReader(data), state, false); err != nil {
		return fmt.Errorf("raftactor: %w", err)
	}
	return nil
}

func marshalState(state any, t reflect.Type) ([]byte, error) {
	checked, ok := checkedStates.Load(t)
	if !ok {
		checked, _ = checkedStates.LoadOrStore(t, codec.Check(t, "state"))
	}
	if err, ok := checked.(error); ok {
		return nil, fmt.Errorf("raftactor: %w", err)
	}
	image, err := stateSettings.Capture(state, codec.OriginOld, nil)
	if err != nil {
		return nil, fmt.Errorf("raftactor: %w", err)
	}
	defer image.Release()
	var data bytes.Buffer
	if _, err := image.WriteTo(&data); err != nil {
		return nil, fmt.Errorf("raftactor: %w", err)
	}
	return data.Bytes(), nil
}
