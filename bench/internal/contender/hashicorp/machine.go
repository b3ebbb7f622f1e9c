package hashicorp

import (
	"errors"
	"io"

	hraft "github.com/hashicorp/raft"

	"example.com/raftactor/bench/internal/tally"
)

// machine is a machine as hashicorp/raft wants it.
type machine struct {
	*tally.Machine
	form tally.Form
}

// NewMachine returns a state machine that counts commands in a tally.
func NewMachine(m *tally.Machine, form tally.Form) hraft.FSM {
	return &machine{m, form}
}

func (m *machine) Apply(entry *hraft.Log) any {
	m.RecordIn(m.form, entry.Data)
	return nil
}

func (m *machine) ApplyBatch(entries []*hraft.Log) []any {
	for _, e := range entries {
		if e.Type == hraft.LogCommand {
			m.RecordIn(m.form, e.Data)
		}
	}
	return make([]any, len(entries))
}

func (m *machine) Snapshot() (hraft.FSMSnapshot, error) {
	saved, err := m.Save()
	return snapshot(saved), err
}

func (m *machine) Restore(from io.ReadCloser) error {
	saved, err := io.ReadAll(from)
	if err = errors.Join(err, from.Close()); err != nil {
		return err
	}
	return m.Load(saved)
}

// A snapshot is a saved tally.
type snapshot []byte

func (s snapshot) Persist(sink hraft.SnapshotSink) error {
	if _, err := sink.Write(s); err != nil {
		return errors.Join(err, sink.Cancel())
	}
	return sink.Close()
}

func (s snapshot) Release() {}
