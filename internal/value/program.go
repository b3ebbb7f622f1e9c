package value

import (
	"errors"
	"fmt"
	"reflect"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/value/codec"
)

// A Program has the application's types and its apply function. Each any is a pointer.
type Program interface {
	// NewState returns a zero state.
	NewState() any
	// NewCommand returns a zero command, and the part of it that is encoded.
	NewCommand() (command, encoded any)
	// SetMeta fills in what the group knows about a command, if that has a place for it.
	SetMeta(command any, from raft.Command)
	// Apply calls the apply function. There is a result also with an error.
	Apply(state, command any) (result any, err error)
}

// Config is a program with the options that concern its value.
type Config struct {
	Program Program
	// Codec is nil for the default encoding, to which Zones and IsStrict apply.
	Codec    Codec
	Zones    codec.Zones
	IsStrict bool
	// Version is that of the apply function.
	Version uint32
	// AskTimeout limits the requests of actors.
	AskTimeout time.Duration
	// Logger returns a logger that never blocks. Most values never need one.
	Logger func() hclog.Logger
}

// A definition is what all parts of a value know about it. It is safe for concurrent use.
type definition struct {
	cfg       Config
	encoding  Encoding
	stateType reflect.Type
	// ambiguous has the names of the queries about which a warning was logged.
	ambiguous sync.Map
}

func newDefinition(cfg Config) *definition {
	return &definition{
		cfg: cfg, encoding: newEncoding(cfg),
		stateType: reflect.TypeOf(cfg.Program.NewState()).Elem(),
	}
}

// decodeCommand decodes a command of the log, and fills its Meta in.
func (d *definition) decodeCommand(c raft.Command, o codec.Origin) (any, error) {
	command, encoded := d.cfg.Program.NewCommand()
	if err := d.encoding.DecodeCommand(c.Data, encoded, o); err != nil {
		return nil, err
	}
	d.cfg.Program.SetMeta(command, c)
	return command, nil
}

// A versionedCommand is a raftactor.VersionedCommand.
type versionedCommand interface{ MinVersion() uint32 }

// CheckCommand implements [raft.CommandChecker]. It returns the version that a command needs, or
// the reason why this program cannot apply it.
func (d *definition) CheckCommand(data []byte, sender uint32) (version uint32, err error) {
	_, command := d.cfg.Program.NewCommand()
	if err := d.encoding.unmarshal(data, command, proposed); err != nil {
		return 0, err
	}
	versioned, ok := command.(versionedCommand)
	v := reflect.ValueOf(command).Elem()
	if v.Kind() == reflect.Pointer || v.Kind() == reflect.Interface {
		if v.IsNil() { // apply would probably panic, on all members
			return 0, errors.New("the command is nil")
		}
		versioned, ok = v.Interface().(versionedCommand)
	}
	if !ok {
		return sender, nil
	}
	if version = versioned.MinVersion(); version > d.cfg.Version {
		err = fmt.Errorf("MinVersion is %d, above Options.Version %d", version, d.cfg.Version)
	}
	return version, err
}
