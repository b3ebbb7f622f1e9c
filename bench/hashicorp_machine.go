package main

import (
	"errors"
	"io"

	hraft "github.com/hashicorp/raft"
)

// hashicorpMachine is a machine as hashicorp/raft wants it.
type hashicorpMachine struct {
	*machine
	form commandForm
}

func (m *hashicorpMachine) Apply(entry *hraft.Log) any {
	m.applyIn(m.form, entry.Data)
	return nil
}

func (m *hashicorpMachine) ApplyBatch(entries []*hraft.Log) []any {
	for _, e := range entries {
		if e.Type == hraft.LogCommand {
			m.applyIn(m.form, e.Data)
		}
	}
	return make([]any, len(entries))
}

func (m *hashicorpMachine) Snapshot() (hraft.FSMSnapshot, error) {
	saved, err := m.save()
	return hashicorpSnapshot(saved), err
}

func (m *hashicorpMachine) Restore(from io.ReadCloser) error {
	saved, err := io.ReadAll(from)
	if err = errors.Join(err, from.Close()); err != nil {
		return err
	}
	return m.restore(saved)
}

// A hashicorpSnapshot is a saved tally.
type hashicorpSnapshot []byte

func (s hashicorpSnapshot) Persist(sink hraft.SnapshotSink) error {
	if _, err := sink.Write(s); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	return sink.Close()
}

func (s hashicorpSnapshot) Release() {}
