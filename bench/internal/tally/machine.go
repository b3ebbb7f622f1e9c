package tally

import (
	"encoding/json"
	"sync"
)

// A Machine is a tally that is applied to by one goroutine and looked at by
// others.
type Machine struct {
	mu    sync.Mutex
	state Tally // guarded by mu
}

// Record counts one command.
func (m *Machine) Record(command []byte) {
	m.mu.Lock()
	m.state.Apply(command)
	m.mu.Unlock()
}

// RecordIn decodes a command in a form, and counts it.
func (m *Machine) RecordIn(form Form, command []byte) {
	if form == FormBytes {
		m.Record(command)
		return
	}
	proposer, place, err := form.Decode(command)
	m.mu.Lock()
	defer m.mu.Unlock()
	if err != nil {
		m.state.Fail(err.Error())
	}
	m.state.Count(proposer, place)
}

// Tally returns a copy of the tally.
func (m *Machine) Tally() Tally {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.state.Clone()
}

// Save encodes the tally for a snapshot.
func (m *Machine) Save() ([]byte, error) {
	return json.Marshal(m.Tally())
}

// Load replaces the tally by a saved one.
func (m *Machine) Load(saved []byte) error {
	var state Tally
	if err := json.Unmarshal(saved, &state); err != nil {
		return err
	}
	m.mu.Lock()
	m.state = state
	m.mu.Unlock()
	return nil
}
