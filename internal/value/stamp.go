package value

import "example.com/raftactor/internal/value/codec"

// A stamp is one byte of white space after the JSON of a command. The stamp of a group's first
// command decides how the group decodes time zones: see [codec.Origin]. Later commands need no
// stamp, unless their type contains times.
//
// A member knows whether its group has applied a command, and then trims the stamp here. A client's
// group may be replaced by a new one at any time. The client therefore decides for each attempt to
// send a command, because each attempt names the group that it is meant for.

// Stamp returns the text that the encoding may append to a command, or "".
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
