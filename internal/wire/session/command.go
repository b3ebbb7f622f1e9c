package session

import (
	"encoding/binary"
	"errors"
	"fmt"

	"example.com/raftactor/node"
)

// Kinds of commands: the first byte of an encoded command. Numbers are unsigned varints.
const (
	KindCommand        byte = iota // followed by the command
	KindSessionCommand             // session, sequence, sequence - lowest, command
	KindOpenSession                // session, SessionsMax, BytesMax | byEntry
)

const (
	// OverheadMax is the most that the encoding adds to a command, in bytes.
	OverheadMax = 1 + 3*binary.MaxVarintLen64
	// SequencesMax limits the commands of a session that are not answered.
	SequencesMax = 1 << 16
)

// A CommandID identifies a command of a session. Lowest is the lowest sequence whose result the
// client still waits for.
type CommandID struct{ Session, Sequence, Lowest uint64 }

// Validate returns an error for an id that no correct client sends.
func (id CommandID) Validate() error {
	switch {
	case id.Sequence == 0:
		return errors.New("the command has a session, but no sequence: number its commands from 1")
	case id.Lowest > id.Sequence:
		return fmt.Errorf("the lowest unanswered sequence (%d) is above the command's own (%d)",
			id.Lowest, id.Sequence)
	case id.Sequence-id.Lowest >= SequencesMax:
		return fmt.Errorf("sequence %d is %d above the lowest unanswered one, limit %d: "+
			"wait for earlier results", id.Sequence, id.Sequence-id.Lowest, SequencesMax-1)
	}
	return nil
}

// EncodeCommand encodes a command without a session.
func EncodeCommand(command []byte) []byte {
	encoded := make([]byte, 1+len(command)) // the first byte is KindCommand
	copy(encoded[1:], command)
	return encoded
}

// EncodeSessionCommand encodes a command of a session.
func EncodeSessionCommand(id CommandID, command []byte) []byte {
	var header [OverheadMax]byte
	h := appendSessionHeader(header[:0], id)
	encoded := make([]byte, len(h)+len(command))
	copy(encoded[copy(encoded, h):], command)
	return encoded
}

// AppendSessionCommand appends an encoded command of a session.
func AppendSessionCommand(b []byte, id CommandID, command []byte) []byte {
	return append(appendSessionHeader(b, id), command...)
}

func appendSessionHeader(h []byte, id CommandID) []byte {
	h = append(h, KindSessionCommand)
	h = binary.AppendUvarint(h, id.Session)
	h = binary.AppendUvarint(h, id.Sequence)
	return binary.AppendUvarint(h, id.Sequence-id.Lowest)
}

// A Draft is a copy of a command, preceded by enough space for any header. With it, a client can
// copy a command before it takes the lock under which the command gets its ID.
type Draft []byte

// NewDraft copies a command.
func NewDraft(command []byte) Draft {
	d := make(Draft, OverheadMax+len(command))
	copy(d[OverheadMax:], command)
	return d
}

// Encode writes the header for an ID, whose session may be zero, and returns the encoded command.
// The result aliases the draft, so call Encode only once.
func (d Draft) Encode(id CommandID) []byte {
	var header [OverheadMax]byte
	h := append(header[:0], KindCommand)
	if id.Session != 0 {
		h = appendSessionHeader(header[:0], id)
	}
	encoded := d[OverheadMax-len(h):]
	copy(encoded, h)
	return encoded
}

// EncodeOpenSession encodes the command that opens a session, with the limits for all sessions.
func EncodeOpenSession(session uint64, sessionsMax, bytesMax int) []byte {
	encoded := binary.AppendUvarint([]byte{KindOpenSession}, session)
	encoded = binary.AppendUvarint(encoded, uint64(sessionsMax))
	return binary.AppendUvarint(encoded, uint64(bytesMax)|byEntry)
}

// A Command is a decoded command. SessionsMax and BytesMax are set for KindOpenSession.
type Command struct {
	Kind byte
	CommandID
	Data                  []byte
	SessionsMax, BytesMax uint64
}

// DataOf returns the application's command in a log entry, and reports whether there is one.
func DataOf(e node.Entry) (data []byte, ok bool) {
	c, err := Decode(e.Data)
	return c.Data, e.Kind == node.EntryCommand && err == nil && c.Kind != KindOpenSession
}

// Decode decodes a command. Its Data aliases encoded.
func Decode(encoded []byte) (c Command, err error) {
	if len(encoded) == 0 {
		return c, errors.New("raft: decoding a command: it is empty")
	}
	c.Kind = encoded[0]
	r := uvarintReader{data: encoded[1:]}
	switch c.Kind {
	case KindCommand:
		c.Data = r.data
	case KindSessionCommand:
		c.Session, c.Sequence = r.next(), r.next()
		unanswered := r.next()
		c.Lowest, c.Data = c.Sequence-unanswered, r.data
		r.isInvalid = r.isInvalid || unanswered >= c.Sequence || unanswered >= SequencesMax
	case KindOpenSession:
		c.Session, c.SessionsMax, c.BytesMax = r.next(), r.next(), r.next()
	default:
		return c, fmt.Errorf("raft: decoding a command: unknown kind %d: a newer version of this "+
			"program has probably written it; run that version on this member, too", c.Kind)
	}
	if r.isInvalid {
		return c, fmt.Errorf("raft: decoding a command: invalid command of kind %d", c.Kind)
	}
	return c, nil
}

// A uvarintReader reads numbers from data. After an error, all numbers are zero.
type uvarintReader struct {
	data      []byte
	isInvalid bool
}

func (r *uvarintReader) next() uint64 {
	v, n := binary.Uvarint(r.data)
	if n <= 0 || r.isInvalid {
		r.isInvalid = true
		return 0
	}
	r.data = r.data[n:]
	return v
}
