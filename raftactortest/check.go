package raftactortest

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"reflect"
	"runtime/debug"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/value/codec"
)

const (
	// rounds is how often each command is applied and compared. One round is not enough, because a
	// small Go map often iterates in the same order.
	rounds = 8
	// alarmsMax limits the alarms that follow one command, and those after the last one.
	alarmsMax = 1000
)

// Check tests an apply function without a group. It applies the commands in order to several copies
// of the state, with and without snapshots in between. It returns the first reason why members
// would lose data or disagree:
//
//   - The default encoding does not restore a type, or a command would not arrive unchanged.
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
// Of the options, only Codec and Version apply. The time for each command grows with the size of
// the state.
func Check[S, C, R any](o raftactor.Options, apply func(*S, C) (R, error), commands ...C) error {
	if o.Codec == nil {
		err := errors.Join(
			codec.Check(reflect.TypeFor[S](), "state"),
			codec.Check(reflect.TypeFor[C](), "command"),
			codec.Check(reflect.TypeFor[R](), "result"))
		if err != nil {
			return fmt.Errorf("raftactortest: %w", err)
		}
	}
	for range rounds {
		r := &run[S, C, R]{
			options: o, apply: apply, kept: new(S), busy: new(S), restored: new(S),
			now: time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC),
		}
		if err := r.all(commands); err != nil {
			return fmt.Errorf("raftactortest: %w", err)
		}
	}
	return nil
}

// A run applies commands to three states.
type run[S, C, R any] struct {
	options raftactor.Options
	apply   func(*S, C) (R, error)

	// kept, busy and restored are the states of three simulated members. kept only applies the
	// commands. busy applies each command while a snapshot is being written. restored is replaced by a
	// restored snapshot of kept after each command.
	kept, busy, restored *S

	index uint64
	now   time.Time
}

func (r *run[S, C, R]) all(commands []C) error {
	for i, command := range commands {
		next := r.now.Add(time.Second)
		if err := r.alarms(next); err != nil {
			return fmt.Errorf("before command %d: %w", i+1, err)
		}
		r.now = next
		if err := r.step(command); err != nil {
			return fmt.Errorf("command %d, %+v: %w", i+1, command, err)
		}
	}
	if err := r.alarms(r.now.AddDate(100, 0, 0)); err != nil {
		return fmt.Errorf("after the last command: %w", err)
	}
	return nil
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
		before, err := r.roundTrip(r.kept)
		if err == nil {
			err = r.step(command)
		}
		if err != nil {
			return fmt.Errorf("the alarm %+v: %w", command, err)
		}
		if codec.Diff(before, r.restored) == "" {
			return fmt.Errorf("the alarm %+v for %v has no effect at that time", command, at)
		}
	}
	return nil
}

// step applies a command to all states, and compares them.
func (r *run[S, C, R]) step(command C) (err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("panic: %v\n%s", p, debug.Stack())
		}
	}()
	proposed, err := r.messages().Propose(command)
	if err != nil {
		return err
	}
	r.index++
	busyResult, err := r.applyDuringSnapshot(proposed)
	if err != nil {
		return err
	}
	keptResult, err := r.applyTo(r.kept, proposed)
	if err != nil {
		return err
	}
	restoredResult, err := r.applyTo(r.restored, proposed)
	if err != nil {
		return err
	}
	if err := r.compare(keptResult, restoredResult, r.restored); err != nil {
		return err
	}
	if err := r.compare(keptResult, busyResult, r.busy); err != nil {
		return fmt.Errorf("while a snapshot is being written, %w", err)
	}
	if r.restored, err = r.roundTrip(r.kept); err != nil {
		return fmt.Errorf("the snapshot fails: %w", err)
	}
	return nil
}

func (r *run[S, C, R]) messages() raftactor.Messages[C, R] {
	return raftactor.Messages[C, R]{Codec: r.options.Codec}
}

// applyDuringSnapshot applies a command to busy, between the start and the end of a snapshot. The
// other states must not have applied the command yet.
func (r *run[S, C, R]) applyDuringSnapshot(proposed *raft.Propose) (result string, err error) {
	// No command can change this snapshot: a custom Codec encodes it at once, and the first one is
	// empty.
	if r.options.Codec != nil || r.index == 1 {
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
	written, err := restore[S](image)
	if err != nil {
		return "", fmt.Errorf("a snapshot that began before the command fails: %w", err)
	}
	if path := codec.Diff(written, r.restored); path != "" {
		return "", fmt.Errorf("the command changes a snapshot that began before it, at %s", path)
	}
	return result, nil
}

// applyTo applies a command to a state, and describes its result.
func (r *run[S, C, R]) applyTo(state *S, proposed *raft.Propose) (result string, err error) {
	command, err := r.messages().Command(&raft.Applied{
		Index: r.index, TimeUnixNano: r.now.UnixNano(), Version: r.options.Version,
		Command: proposed.Command,
	})
	if err != nil {
		return "", err
	}
	return r.describe(r.apply(state, command))
}

// compare returns an error if another state or its result differs from kept or its result.
func (r *run[S, C, R]) compare(keptResult, otherResult string, other *S) error {
	if keptResult != otherResult {
		return fmt.Errorf("one member has %s, and another %s", keptResult, otherResult)
	}
	if path := r.difference(other); path != "" {
		return fmt.Errorf("members have different states at %s", path)
	}
	return nil
}

func (r *run[S, C, R]) describe(result R, refusal error) (string, error) {
	if refusal != nil {
		return fmt.Sprintf("the error %q", refusal), nil
	}
	var own raftactor.Codec = codec.Default{}
	if r.options.Codec != nil {
		own = r.options.Codec
	}
	encoded, err := own.Marshal(&result)
	if err != nil {
		return "", fmt.Errorf("encoding the result: %w", err)
	}
	return fmt.Sprintf("the result %q", encoded), r.checkResult(&result, own, encoded)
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
	path, isFilled := codec.FilledMessage(result, decoded)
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
		return "" // step reports this error when it takes its snapshot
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
	return restore[S](image)
}

// restore writes and verifies an image as a member does, and decodes it into a new state.
func restore[S any](image *codec.Image) (*S, error) {
	var data bytes.Buffer
	if _, err := image.WriteTo(&data); err != nil {
		return nil, err
	}
	if err := image.Verify(io.Discard); err != nil {
		return nil, err
	}
	restored := new(S)
	_, err := codec.Settings{}.Decode(&data, restored, false)
	return restored, err
}
