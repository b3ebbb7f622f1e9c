package value

import "cmp"

// stateForRelease02 returns the whole state for a client of release 0.2. That release sends no
// typed requests, expects a single reply, and cannot read the extensions of JSON that snapshots
// use.
func (m *Machine) stateForRelease02() (state []byte, err error) {
	failure := m.state.Read(func(s any) { state, err = m.encoding.marshal(s) })
	return state, cmp.Or(failure, err)
}
