package raftactor

import (
	"bytes"
	"fmt"
	"reflect"
	"sync"

	"example.com/raftactor/internal/value/codec"
	"example.com/raftactor/internal/value/codec/schema"
)

// A Codec encodes states, commands and results. The argument v is always a pointer. A codec must be
// deterministic: equal values must have equal bytes on all members.
//
// Do not use encoding/gob. It numbers its types differently in each process, and writes maps in a
// random order. Members that use it keep serving, but report the problem DIVERGED.
//
// The whole state is encoded at once, and the codec must call MarshalJSON and UnmarshalJSON of each
// [Map]. Each command and each snapshot is decoded again, and fails if it comes back changed. The
// tag raftactor:"cache" exempts a field, also from the comparison of the members' states.
type Codec interface {
	Marshal(v any) ([]byte, error)
	Unmarshal(data []byte, v any) error
}

// stateSettings are the codec's settings for MarshalState and UnmarshalState.
var stateSettings = codec.Settings{Zones: codec.ZonesFixed}

// checkedStates caches the result of schema.Check, an error or nil, for each reflect.Type.
var checkedStates sync.Map

// MarshalState encodes a state as the snapshot of a [Value] does. Use it with [UnmarshalState] for
// the snapshots of your own state machine.
//
// A protobuf message is encoded as protobuf. Other types are encoded as JSON, with extensions for
// what plain JSON would lose. Equal states have equal bytes. MarshalState fails for a type or a
// value that UnmarshalState would not restore.
func MarshalState[S any](state *S) ([]byte, error) {
	return marshalState(state, reflect.TypeFor[S]())
}

// UnmarshalState replaces a state with one that [MarshalState] has encoded. An unknown field is an
// error unless it is zero, so that an older program never drops data. For a backup, use
// [ReadBackup].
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
		checked, _ = checkedStates.LoadOrStore(t, schema.Check(t, "state"))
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
	if _, err = image.WriteTo(&data); err == nil {
		err = image.VerifyKeys()
	}
	if err != nil {
		return nil, fmt.Errorf("raftactor: %w", err)
	}
	return data.Bytes(), nil
}

// TimeZones chooses the zone into which a time in a command is decoded, if the time's offset equals
// the offset of the process. A new group normally uses fixed zones, and needs no setting.
//
// The default encoding marks a group as new with white space after its first command. The setting
// matters only if that mark was missing, and only outside UTC. The members then log a warning. A
// first command lacks the mark in these cases:
//
//   - It is or embeds a protobuf message.
//   - Its type is a simple one that cannot contain a time, such as int.
//   - It was written as JSON without a [Value] or [Messages].
//   - An old release has encoded it: see "Outside UTC" in docs/reference/encoding.md.
type TimeZones string

const (
	// LocalZones puts the time into time.Local, as encoding/json does. All members need the same
	// local zone. A group that begins with this choice keeps it.
	LocalZones TimeZones = "local"
	// FixedZones puts the time into a fixed zone with its offset, as new groups do by default.
	FixedZones TimeZones = "fixed"
)

func (z TimeZones) parse() (codec.Zones, error) {
	switch z {
	case "":
		return codec.ZonesByOrigin, nil
	case LocalZones:
		return codec.ZonesLocal, nil
	case FixedZones:
		return codec.ZonesFixed, nil
	}
	return 0, fmt.Errorf("invalid TimeZones %q: want %q or %q", z, LocalZones, FixedZones)
}
