package raftactortest

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"runtime/debug"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/value/codec"
	"example.com/raftactor/internal/value/codec/message"
)

// alarmsMax limits the alarms that follow one command, and those after the last one.
const alarmsMax = 1000

// A run is a round of [Check]. It applies commands to three states.
type run[S, C, R any] struct {
	options raftactor.Options
	apply   func(*S, C) (R, error)

	// kept, busy and restored are the states of three simulated members. kept only applies the
	// commands. busy applies each command while a snapshot is being written. restored is replaced
	// by a restored snapshot of kept after each command. Snapshots are taken only around the
	// commands that are inspected.
	kept, busy, restored *S
	// zoned is nil until a command has lost a time zone: see check_zones.go.
	zoned       *S
	inspections inspections

	// index counts the commands and alarms. inspected is the index at which the states were last
	// found equal, and restored was replaced.
	index, inspected uint64
	now              time.Time
}

func newRun[S, C, R any](
	o raftactor.Options, apply func(*S, C) (R, error), i inspections,
) *run[S, C, R] {
	return &run[S, C, R]{
		options: o, apply: apply, kept: new(S), busy: new(S), restored: new(S), inspections: i,
		now: time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC),
	}
}

func (r *run[S, C, R]) all(commands []C) error {
	for i, command := range commands {
		r.inspections.commandsLeft = len(commands) - i
		next := r.now.Add(time.Second)
		if err := r.alarms(next); err != nil {
			return fmt.Errorf("before command %d: %w", i+1, err)
		}
		r.now = next
		if err := r.step(command, r.inspections.includes(r.index+1)); err != nil {
			return fmt.Errorf("command %d, %+v: %w", i+1, command, err)
		}
	}
	if err := r.alarms(r.now.AddDate(100, 0, 0)); err != nil {
		return fmt.Errorf("after the last command: %w", err)
	}
	return r.catchUp()
}

// alarms applies the alarms that are due until a time.
func (r *run[S, C, R]) alarms(until time.Time) error {
	alarmer, ok := any(r.kept).(raftactor.Alarmer[C])
	if !ok {
		return nil
	}
	for range alarmsMax {
		at, command, ok := alarmer.Alarm()
		if !ok || at.After(until) {
			break
		}
		if at.After(r.now) {
			r.now = at
		}
		if err := r.ring(command, at); err != nil {
			return err
		}
	}
	return nil
}

// ring applies the command of an alarm. If the command is inspected, it must change the state.
func (r *run[S, C, R]) ring(command C, at time.Time) (err error) {
	var before *S
	isInspected := r.inspections.includes(r.index + 1)
	if isInspected {
		before, err = r.roundTrip(r.kept)
	}
	if err == nil {
		err = r.step(command, isInspected)
	}
	if err != nil {
		return fmt.Errorf("the alarm %+v: %w", command, err)
	}
	if isInspected && codec.Diff(before, r.restored) == "" {
		return fmt.Errorf("the alarm %+v for %v has no effect at that time", command, at)
	}
	return nil
}

// step applies a command to all states, and compares the results. If the command is inspected, step
// also takes snapshots before, during and after it, and compares the states.
func (r *run[S, C, R]) step(command C, isInspected bool) (err error) {
	defer catchPanic(&err)
	proposed, err := r.messages().Propose(command)
	if err != nil {
		return err
	}
	if isInspected {
		if err := r.catchUp(); err != nil {
			return err
		}
	}
	r.index++
	busyResult, err := r.applyToBusy(proposed, isInspected)
	if err != nil {
		return err
	}
	withZones, err := r.applyWithZones(command, proposed)
	if err != nil {
		return err
	}
	kept, err := r.outcomeAt(r.kept, proposed)
	if err != nil {
		return err
	}
	keptResult, err := r.describe(kept)
	if err != nil {
		return err
	}
	restoredResult, err := r.applyTo(r.restored, proposed)
	if err != nil {
		return err
	}
	if err := compareResults(keptResult, restoredResult); err != nil {
		return err
	}
	if err := compareResults(keptResult, busyResult); err != nil {
		return fmt.Errorf("while a snapshot is being written, %w", err)
	}
	if isInspected {
		err = r.inspect()
	}
	return cmp.Or(err, kept.compareWithZones(withZones))
}

// catchPanic turns a panic of the program's code into an error. It must be deferred.
func catchPanic(err *error) {
	if p := recover(); p != nil {
		*err = fmt.Errorf("panic: %v\n%s", p, debug.Stack())
	}
}

// catchUp inspects the states, unless no command was applied since the last inspection.
func (r *run[S, C, R]) catchUp() error {
	if r.inspected == r.index {
		return nil
	}
	if err := r.inspect(); err != nil {
		return fmt.Errorf("after the %d preceding commands: %w", r.index-r.inspected, err)
	}
	return nil
}

// inspect compares the states, and replaces restored.
func (r *run[S, C, R]) inspect() (err error) {
	defer catchPanic(&err)
	if err := r.compareState(r.restored); err != nil {
		return err
	}
	if err := r.compareState(r.busy); err != nil {
		return fmt.Errorf("while a snapshot is being written, %w", err)
	}
	if r.restored, err = r.roundTrip(r.kept); err != nil {
		return fmt.Errorf("the snapshot fails: %w", err)
	}
	if r.zoned != nil {
		if err := compareInstants(r.kept, r.zoned); err != nil {
			return err
		}
	}
	r.inspected = r.index
	return nil
}

func (r *run[S, C, R]) messages() raftactor.Messages[C, R] {
	return raftactor.Messages[C, R]{Codec: r.options.Codec}
}

// applyToBusy applies a command to busy. If the command is inspected, that happens between the
// start and the end of a snapshot. The other states must not have applied the command yet.
func (r *run[S, C, R]) applyToBusy(
	proposed *raft.Propose, isInspected bool,
) (result string, err error) {
	// No command can change this snapshot: a custom Codec encodes it at once, and the first one is
	// empty.
	if !isInspected || r.options.Codec != nil || r.index == 1 {
		return r.applyTo(r.busy, proposed)
	}
	image, err := codec.Settings{}.Capture(r.busy, codec.OriginNew, nil)
	if err != nil {
		return "", fmt.Errorf("the snapshot fails: %w", err)
	}
	defer image.Release()
	if result, err = r.applyTo(r.busy, proposed); err != nil {
		return "", err
	}
	written, err := r.restore(image)
	if err != nil {
		return "", fmt.Errorf("a snapshot that began before the command fails: %w", err)
	}
	if path := codec.Diff(written, r.restored); path != "" {
		return "", fmt.Errorf("the command changes a snapshot that began before it, at %s", path)
	}
	return result, nil
}

// An outcome is what the apply function has returned.
type outcome[R any] struct {
	result  R
	refusal error
}

// applyTo applies a command to a state, and describes its result.
func (r *run[S, C, R]) applyTo(state *S, proposed *raft.Propose) (result string, err error) {
	o, err := r.outcomeAt(state, proposed)
	if err != nil {
		return "", err
	}
	return r.describe(o)
}

func (r *run[S, C, R]) outcomeAt(state *S, proposed *raft.Propose) (o outcome[R], err error) {
	command, err := r.decode(proposed)
	if err == nil {
		o.result, o.refusal = r.apply(state, command)
	}
	return o, err
}

// decode returns the command that a member would pass to the apply function.
func (r *run[S, C, R]) decode(proposed *raft.Propose) (C, error) {
	return r.messages().Command(&raft.Applied{
		Index: r.index, TimeUnixNano: r.now.UnixNano(), Version: r.options.Version,
		Command: proposed.Command,
	})
}

func compareResults(kept, other string) error {
	if kept != other {
		return fmt.Errorf("one member has %s, and another %s", kept, other)
	}
	return nil
}

// compareState returns an error if another state differs from kept.
func (r *run[S, C, R]) compareState(other *S) error {
	if path := r.difference(other); path != "" {
		return fmt.Errorf("members have different states at %s", path)
	}
	return nil
}

func (r *run[S, C, R]) describe(o outcome[R]) (string, error) {
	if o.refusal != nil {
		return fmt.Sprintf("the error %q", o.refusal), nil
	}
	var own raftactor.Codec = codec.Default{}
	if r.options.Codec != nil {
		own = r.options.Codec
	}
	encoded, err := own.Marshal(&o.result)
	if err != nil {
		return "", fmt.Errorf("encoding the result: %w", err)
	}
	return fmt.Sprintf("the result %q", encoded), r.checkResult(&o.result, own, encoded)
}

// checkResult returns an error if a caller could not decode a result, or would get an empty message
// where the result has a nil one.
func (r *run[S, C, R]) checkResult(result *R, own raftactor.Codec, encoded []byte) error {
	decoded := new(R)
	decode := own.Unmarshal
	if r.options.Codec == nil {
		decode = codec.Settings{}.UnmarshalLenient
	}
	if err := decode(encoded, decoded); err != nil {
		return fmt.Errorf("no caller can decode the result, so each gets ErrUnknown: %w", err)
	}
	path, isFilled := message.FindFilled(result, decoded)
	isMarked := r.options.Codec == nil && codec.IsZero(result)
	if isFilled && !isMarked {
		return fmt.Errorf("result%s is a nil message, and the caller gets an empty one: leave it "+
			"out, or return an error", path)
	}
	return nil
}

// difference returns the path at which a state differs from kept, or "". A custom Codec may omit
// caches, so only the parts that it restores are compared.
func (r *run[S, C, R]) difference(other *S) string {
	if r.options.Codec == nil {
		return codec.Diff(r.kept, other)
	}
	a, errA := r.roundTrip(r.kept)
	b, errB := r.roundTrip(other)
	if errA != nil || errB != nil {
		return "" // inspect reports this error when it takes its snapshot
	}
	return codec.Diff(a, b)
}

// roundTrip returns the state of a member that has restored a snapshot.
func (r *run[S, C, R]) roundTrip(state *S) (*S, error) {
	if own := r.options.Codec; own != nil {
		data, err := own.Marshal(state)
		if err != nil {
			return nil, err
		}
		r.inspections.stateBytes = len(data)
		original, err := codec.RecordState(state)
		if err != nil {
			return nil, err
		}
		restored := new(S)
		if err := own.Unmarshal(data, restored); err != nil {
			return nil, err
		}
		return restored, original.Check(restored)
	}
	image, err := codec.Settings{}.Capture(state, codec.OriginNew, nil)
	if err != nil {
		return nil, err
	}
	defer image.Release()
	return r.restore(image)
}

// restore writes and verifies an image as a member does, and decodes it into a new state.
func (r *run[S, C, R]) restore(image *codec.Image) (*S, error) {
	var data bytes.Buffer
	if _, err := image.WriteTo(&data); err != nil {
		return nil, err
	}
	r.inspections.stateBytes = data.Len()
	if err := image.Verify(io.Discard); err != nil {
		return nil, err
	}
	if flaw := image.Flaw(); flaw != nil {
		return nil, flaw
	}
	restored := new(S)
	_, err := codec.Settings{}.Decode(&data, restored, false)
	return restored, err
}
