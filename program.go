package raftactor

import (
	"errors"
	"reflect"
	"slices"
	"time"

	"github.com/hashicorp/go-hclog"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/value"
	"example.com/raftactor/internal/value/codec"
)

// A program contains an apply function and its types, in a form that needs no type parameters. Go
// compiles generic code again for each type, which slows the user's build. The generic functions of
// this package therefore only convert types, and leave the work to package value.
type program struct {
	state, command, result reflect.Type
	// apply takes pointers to the state, the command and the result. It is nil if the user has
	// passed a nil function.
	apply func(state, command, result any) error
	// alarm is nil unless the state is an [Alarmer].
	alarm value.AlarmFunc
}

var _ value.Program = (*program)(nil)

func programOf[S, C, R any](apply func(*S, C) (R, error)) *program {
	p := &program{
		state: reflect.TypeFor[S](), command: reflect.TypeFor[C](), result: reflect.TypeFor[R](),
	}
	if apply != nil {
		p.apply = func(state, command, result any) (err error) {
			*result.(*R), err = apply(state.(*S), *command.(*C))
			return err
		}
	}
	if _, ok := any((*S)(nil)).(Alarmer[C]); ok {
		p.alarm = func(state any) (time.Time, any, bool) {
			at, command, ok := state.(Alarmer[C]).Alarm()
			return at, withoutMeta(&command), ok
		}
	}
	return p
}

// NewState implements [value.Program].
func (p *program) NewState() any { return reflect.New(p.state).Interface() }

// SetMeta implements [value.Program].
func (*program) SetMeta(command any, from raft.Command) { setMeta(command, from) }

// Apply implements [value.Program].
func (p *program) Apply(state, command, result any) error { return p.apply(state, command, result) }

// check returns errors if apply is nil, or if members cannot work with the types.
func (p *program) check(o Options) error {
	_, err := o.TimeZones.parse()
	if p.apply == nil {
		err = errors.Join(err, errors.New("apply is nil"))
	}
	if o.Import != nil && o.Import.load != nil {
		err = errors.Join(err, o.Import.checkTarget(p.NewState()))
	}
	if o.Strict {
		err = errors.Join(err, p.checkAlarmer())
	}
	if err = errors.Join(err, checkMeta(p.command)); o.Codec != nil {
		return err
	}
	return errors.Join(err, codec.Check(p.state, "state"),
		codec.Check(p.encodedCommand(), "command"), codec.Check(p.result, "result"))
}

// logRisks logs a warning for each property of the program's types that may cause trouble later.
func (p *program) logRisks(logger hclog.Logger, own Codec) {
	if err := p.checkAlarmer(); err != nil {
		logger.Warn("the state gets no alarms", "error", err)
	}
	if own != nil {
		return
	}
	all := slices.Concat(codec.Warnings(p.state, "state"),
		codec.Warnings(p.encodedCommand(), "command"), codec.Warnings(p.result, "result"))
	for _, risk := range all {
		logger.Warn("a type has a risk", "risk", risk)
	}
}

// encodedCommand returns the type of the part of a command that is encoded.
func (p *program) encodedCommand() reflect.Type {
	return reflect.TypeOf(encodedPart(reflect.New(p.command).Interface())).Elem()
}
