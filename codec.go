package raftactor

import (
	"bytes"
	"fmt"
	"io"
	"sync"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/logging"
	"example.com/raftactor/internal/value/codec"
	"example.com/raftactor/internal/value/result"
)

// A Codec encodes states, commands and results. It is deterministic: equal values have equal
// encodings on all members. v is always a pointer.
type Codec interface {
	Marshal(v any) ([]byte, error)
	Unmarshal(data []byte, v any) error
}

// An encoding is the program's Codec, or the default one if own is nil. Only that distinguishes
// the uses of a value, and streams a state.
type encoding struct {
	own      Codec
	settings codec.Settings
}

// encoding returns that of a value with valid options.
func (o Options) encoding(system *actor.ActorSystem, name string) encoding {
	warn := func(message string, args ...any) {
		logging.NewQueue(o.Logger, system).With("group", name).Warn(message, args...)
	}
	var edit sync.Once
	zones, _ := o.TimeZones.parse()
	return encoding{o.Codec, codec.Settings{
		Zones: zones, IsStrict: o.Strict,
		OnLocalTime: sync.OnceFunc(func() {
			warn("a time with the offset of this process goes into time.Local, as in the " +
				"release 22dacac: set Options.TimeZones or RAFTACTOR_TIME_ZONES on all members, " +
				`to "local" if that release has begun the group, and otherwise to "fixed"`)
		}),
		OnEdit: func(err error) {
			edit.Do(func() {
				warn("the methods of a type change the state when a snapshot is restored: "+
					"Options.Strict fails such a snapshot", "error", err)
			})
		},
	}}
}

func (e encoding) marshal(v any) ([]byte, error) {
	if e.own != nil {
		return e.own.Marshal(v)
	}
	return codec.Default{}.Marshal(v)
}

// marshalResult encodes a value as a result.
func (e encoding) marshalResult(v any) ([]byte, error) {
	if e.own != nil {
		encoded, err := e.own.Marshal(v)
		return result.EncodeValue(encoded), err
	}
	return codec.MarshalAfter([]byte{result.KindValue}, v)
}

// marshalSent encodes a command, which members of all releases must be able to read.
func (e encoding) marshalSent(v any) ([]byte, error) {
	if e.own != nil {
		return e.own.Marshal(v)
	}
	return e.settings.MarshalCommand(v)
}

// A strictness is the treatment of fields that this program does not know.
type strictness int

const (
	// proposed is for commands that can still be rejected, and stored for what members accept.
	proposed strictness = iota
	stored
	// lenient skips the fields. It is for what a client only shows.
	lenient
)

func (e encoding) unmarshal(data []byte, v any, s strictness) error {
	switch {
	case e.own != nil:
		return e.own.Unmarshal(data, v)
	case s == proposed:
		return codec.UnmarshalProposed(data, v)
	case s == stored:
		return codec.Default{}.Unmarshal(data, v)
	default:
		return e.settings.UnmarshalLenient(data, v)
	}
}

// unmarshalCommand decodes a command in the log of a group with an origin.
func (e encoding) unmarshalCommand(data []byte, v any, o codec.Origin) error {
	if e.own != nil {
		return e.own.Unmarshal(data, v)
	}
	return e.settings.UnmarshalCommand(data, v, o)
}

// decodeState reads what an image has written.
func (e encoding) decodeState(r io.Reader, state any, s strictness) (codec.Origin, error) {
	if e.own == nil {
		return e.settings.Decode(r, state, s == lenient)
	}
	data, err := io.ReadAll(r)
	if err == nil {
		err = e.own.Unmarshal(data, state)
	}
	return codec.OriginOld, err
}

// An image is a state at one moment. It is safe for concurrent use until its release.
type image interface {
	io.WriterTo
	// Verify returns an error if the encoding does not restore the state.
	Verify() error
	Release()
}

// An ownImage is a state in the program's Codec.
type ownImage[S any] struct {
	codec Codec
	data  []byte
	// entries is the number of those in all Maps.
	entries int
}

func (m *ownImage[S]) WriteTo(w io.Writer) (int64, error) {
	return bytes.NewReader(m.data).WriteTo(w)
}

// Verify does not compare the states: a Codec may leave out what the program computes again.
func (m *ownImage[S]) Verify() error {
	restored := new(S)
	if err := m.codec.Unmarshal(m.data, restored); err != nil {
		return fmt.Errorf("the Codec cannot read the state that it has written: %w", err)
	}
	if n := codec.CountEntries(restored); n < m.entries {
		return fmt.Errorf("the Codec restores %d of the %d entries in the state's Maps: have it "+
			"call their MarshalJSON and UnmarshalJSON", n, m.entries)
	}
	return nil
}

func (m *ownImage[S]) Release() { m.data = nil }
