package value

import "example.com/raftactor/internal/value/codec"

// The first command of a group decides its origin by the stamp after its JSON. Later commands need
// no stamp, unless their type has times. A member knows its group's origin. A client outlives its
// group, so it leaves the decision to each attempt, which names the group that it is meant for.

// Stamp returns the text with which the encoding may end a command, or "".
func (m *Machine) Stamp() string { return m.stamp.Text }

// trim returns an encoded command without a stamp that the group no longer needs.
func (m *Machine) trim(command []byte) []byte {
	if m.loadOrigin() == codec.OriginUnknown {
		return command
	}
	return m.stamp.Omit(command)
}

func (l *local) trim(command []byte) []byte { return l.machine.trim(command) }

func (*remote) trim(command []byte) []byte { return command }
