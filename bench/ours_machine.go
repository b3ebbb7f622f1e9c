package main

import (
	"io"

	raft "example.com/raftactor/actor"
)

// ourMachine is the tally as a raft.Machine.
type ourMachine struct{ machine }

// Apply counts.
func (m *ourMachine) Apply(command raft.Command) ([]byte, error) {
	m.apply(command.Data)
	return nil, nil
}

// Query answers nothing.
func (m *ourMachine) Query([]byte) ([]byte, error) { return nil, nil }

// Snapshot captures the tally.
func (m *ourMachine) Snapshot() (raft.View, error) {
	saved, err := m.save()
	return view(saved), err
}

// Restore takes a tally over.
func (m *ourMachine) Restore(state io.Reader) error {
	saved, err := io.ReadAll(state)
	if err != nil {
		return err
	}
	return m.restore(saved)
}

// view is a captured tally.
type view []byte

// WriteTo writes what Restore reads.
func (v view) WriteTo(w io.Writer) (int64, error) {
	n, err := w.Write(v)
	return int64(n), err
}

// Release has nothing to release.
func (view) Release() {}
