package raftactortest

import (
	"cmp"
	"errors"
	"fmt"
	"reflect"

	"example.com/raftactor"
	"example.com/raftactor/internal/value/codec/schema"
)

// rounds is how often each command is applied and compared. One round is not enough, because a
// small Go map often iterates in the same order.
const rounds = 8

// Check tests an apply function without a group. It applies the commands in order to several copies
// of the state, with and without snapshots in between. It returns the first reason why members
// would lose data or disagree:
//
//   - The default encoding does not restore a type, or a command would not arrive unchanged.
//   - The effect of a command depends on the zone of a time, which the command loses on its way.
//   - apply panics, or gives the copies different states or results.
//   - A snapshot fails, or a member that has restored it gets a different state or different
//     results.
//   - A command changes a snapshot that is being written, or has a different effect during that
//     time.
//   - A caller could not decode a result, or would receive a nil protobuf message in it as an empty
//     one.
//   - The command of a [raftactor.Alarmer] does not end its alarm.
//
// All copies apply a command at the same moment and in one process. Check therefore misses an apply
// function that compares a deadline with time.Now, which [Scenario].LateReplay finds. It also
// misses a dependence on the host, its files or its environment, and a change between two versions.
//
// An error from apply is a result like any other. The commands are one second apart in
// [raftactor.Meta].Time. Alarms are applied when they are due, including after the last command.
//
// Of the options, only Codec and Version apply.
//
// # Many commands on a large state
//
// Check compares the results of each command. It also compares the states and tests snapshots
// around each command, as long as a snapshot has less than 32 KiB, and always for the first 255 and
// the last 64 commands. For the other commands, it does so ever more rarely, so that its time grows
// only in proportion to the commands. It still finds a fault that lasts, and names its command. It
// can miss one that a later command removes before any result shows it, and a rare command that
// changes a snapshot that is being written.
func Check[S, C, R any](o raftactor.Options, apply func(*S, C) (R, error), commands ...C) error {
	if o.Codec == nil {
		err := errors.Join(
			checkType(reflect.TypeFor[S](), "state"),
			checkType(reflect.TypeFor[C](), "command"),
			checkType(reflect.TypeFor[R](), "result"))
		if err != nil {
			return fmt.Errorf("raftactortest: %w", err)
		}
	}
	for round := range uint64(rounds) {
		r := newRun(o, apply, inspections{round: round})
		err := r.all(commands)
		if err == nil {
			continue
		}
		if r.inspected+1 < r.index { // the cause may be one of the commands since the inspection
			again := newRun(o, apply, inspections{round: round, from: r.inspected, to: r.index})
			err = cmp.Or(again.all(commands), err)
		}
		return fmt.Errorf("raftactortest: %w", err)
	}
	return nil
}

// checkType returns the error with which a new group would refuse a type.
func checkType(t reflect.Type, role string) error {
	if err := schema.Check(t, role); err != nil {
		return err
	}
	return schema.TypeFlaw(t, role)
}
