package ours

import (
	"io"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/bench/internal/tally"
)

// Machine is the tally as a raft.Machine.
type Machine struct{ tally.Machine }

// Apply counts.
func (m *Machine) Apply(command raft.Command) ([]byte, error) {
	m.Record(command.Data)
	return nil, nil
}

// Query answers nothing.
func (m *Machine) Query([]byte) ([]byte, error) { return nil, nil }

// Snapshot captures the tally.
func (m *Machine) Snapshot() (raft.View, error) {
	saved, err := m.Save()
	return view(saved), err
}

// Restore takes a tally over.
func (m *Machine) Restore(state io.Reader) error {
	saved, err := io.ReadAll(state)
	if err != nil {
		return err
	}
	return m.Load(saved)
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
