package raftactor

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"reflect"
	"runtime"
	"strings"
	"sync"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/feed"
)

// A machine is the [raft.Machine] of a [Value].
type machine[S, C, R any] struct {
	apply   func(*S, C) (R, error)
	codec   Codec
	version uint32
	feed    *feed.Feed // for subscribers

	mu    sync.RWMutex
	state S // guarded by mu
}

func newMachine[S, C, R any](o Options, apply func(*S, C) (R, error)) *machine[S, C, R] {
	return &machine[S, C, R]{
		apply: apply, codec: orDefault(o.Codec), version: o.Version,
		feed: feed.New(backlogBytesMax),
	}
}

// self is the newMachine function of a value, whose member starts once.
func (m *machine[S, C, R]) self() raft.Machine { return m }

var _ raft.CommandChecker = (*machine[int, int, int])(nil)

// A VersionedCommand is a command that knows which programs can apply it. With it, a rolling
// upgrade delays only the commands that need the new version.
type VersionedCommand interface {
	// MinVersion returns the oldest Options.Version that can apply the command.
	MinVersion() uint32
}

// CheckCommand implements [raft.CommandChecker].
func (m *machine[S, C, R]) CheckCommand(data []byte, sender uint32) (version uint32, err error) {
	command := new(C)
	if err := m.codec.Unmarshal(data, command); err != nil {
		return 0, err
	}
	versioned, ok := any(command).(VersionedCommand)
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
	if version = versioned.MinVersion(); version > m.version {
		err = fmt.Errorf("MinVersion is %d, above Options.Version %d", version, m.version)
	}
	return version, err
}

// Apply implements [raft.Machine].
func (m *machine[S, C, R]) Apply(c raft.Command) ([]byte, error) {
	command := new(C)
	if err := m.codec.Unmarshal(c.Data, command); err != nil {
		return nil, err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	result, err := m.applySafely(command)
	if err == nil {
		m.feed.Append(feed.Item{
			Index: uint64(c.Index), Time: c.Time, Command: c.Data, Result: result,
		})
	}
	return result, err
}

// applySafely returns a panic of apply as an error, with its place.
func (m *machine[S, C, R]) applySafely(command *C) (result []byte, err error) {
	defer func() {
		if p := recover(); p != nil {
			err = fmt.Errorf("apply panicked%s: %v", panicPlace(), p)
		}
	}()
	r, err := m.apply(&m.state, *command)
	return encodeResult(m.codec, r, err), nil
}

// panicPlace returns the file and line of the present panic.
func panicPlace() string {
	callers := make([]uintptr, 64)
	frames := runtime.CallersFrames(callers[:runtime.Callers(1, callers)])
	isPanic := false
	for {
		f, more := frames.Next()
		isRuntime := strings.HasPrefix(f.Function, "runtime.")
		if isPanic && !isRuntime {
			return fmt.Sprintf(" at %s:%d", filepath.Base(f.File), f.Line)
		}
		if isPanic = isPanic || isRuntime; !more {
			return ""
		}
	}
}

// Query implements [raft.Machine]. It returns the whole state.
func (m *machine[S, C, R]) Query([]byte) ([]byte, error) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.codec.Marshal(&m.state)
}

// Snapshot implements [raft.Machine].
func (m *machine[S, C, R]) Snapshot() (raft.View, error) {
	state, err := m.Query(nil)
	return &view{bytes.NewReader(state)}, err
}

type view struct{ *bytes.Reader }

// Release implements [raft.View].
func (*view) Release() {}

// Restore implements [raft.Machine].
func (m *machine[S, C, R]) Restore(r io.Reader) error {
	data, err := io.ReadAll(r)
	if err != nil {
		return err
	}
	state := new(S)
	if err := m.codec.Unmarshal(data, state); err != nil {
		return err
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	m.state = *state
	m.feed.Skip()
	return nil
}
