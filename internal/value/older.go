package value

import "cmp"

// stateForRelease02 returns the whole state for a client of the release 0.2, which knows neither
// requests nor pages, and cannot read the extended forms of an image.
func (m *Machine) stateForRelease02() (state []byte, err error) {
	failure := m.state.Read(func(s any) { state, err = m.encoding.marshal(s) })
	return state, cmp.Or(failure, err)
}
