package raftactor

import (
	"errors"
	"fmt"
	"reflect"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/value/codec"
)

// A VersionedCommand is a command that knows which programs can apply it. With it, a rolling
// upgrade delays only the commands that need the new version.
type VersionedCommand interface {
	// MinVersion returns the oldest Options.Version that can apply the command.
	MinVersion() uint32
}

// encodeCommand encodes a command without its Meta.
func encodeCommand[C any](e encoding, command C) ([]byte, error) {
	if meta := metaIn(&command); meta != nil && *meta != (Meta{}) {
		if v := reflect.ValueOf(&command).Elem(); v.Kind() == reflect.Pointer {
			own := reflect.New(v.Type().Elem()) // the caller keeps the original
			own.Elem().Set(v.Elem())
			v.Set(own)
		}
		*metaIn(&command) = Meta{}
	}
	return e.marshalSent(encodedPart(&command))
}

// decodeCommand decodes a command of the log, and fills its Meta in.
func decodeCommand[C any](e encoding, c raft.Command, o codec.Origin) (*C, error) {
	command := new(C)
	if err := e.unmarshalCommand(c.Data, encodedPart(command), o); err != nil {
		return nil, err
	}
	if meta := metaIn(command); meta != nil {
		*meta = metaOf(c)
	}
	return command, nil
}

// checkCommand returns the version that a command needs, or the reason why a program with the
// version own cannot apply it.
func checkCommand[C any](e encoding, data []byte, sender, own uint32) (version uint32, err error) {
	command := encodedPart(new(C))
	if err := e.unmarshal(data, command, proposed); err != nil {
		return 0, err
	}
	versioned, ok := command.(VersionedCommand)
	v := reflect.ValueOf(command).Elem()
	if v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface {
		if v.IsNil() { // apply would probably panic, on all members
			return 0, errors.New("the command is nil")
		}
		versioned, ok = v.Interface().(VersionedCommand)
	}
	if !ok {
		return sender, nil
	}
	if version = versioned.MinVersion(); version > own {
		err = fmt.Errorf("MinVersion is %d, above Options.Version %d", version, own)
	}
	return version, err
}
