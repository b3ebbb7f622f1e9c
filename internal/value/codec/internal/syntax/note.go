package syntax

import "errors"

// A Note follows a value in a state, and carries information that the value's JSON lacks, such as a
// time zone. It is written as white space, which a member of release 0.2 skips. That member then
// restores the state as it would from its own snapshot, instead of stopping.
//
// A Note consists of one of the opening sequences below, a space (0) or a tab (1) for each bit of
// its text, and a line feed.
type Note string

const (
	// NoteLabel names a pointer, a map or a collection that occurs more than once.
	NoteLabel Note = "\n\r\n"
	// NoteExact contains the zone of a time. After any other value, it contains the value's lossless
	// encoding.
	NoteExact Note = "\n\r\r"
)

// NoteText consumes the note that is next, and returns its text.
func (s *Scanner) NoteText(opener Note) (text []byte, err error) {
	s.Next += len(opener)
	bits := 0
	for ; s.Has(0); bits, s.Next = bits+1, s.Next+1 {
		c := s.Buf[s.Next]
		if c != ' ' && c != '\t' {
			break
		}
		if bits%8 == 0 {
			text = append(text, 0)
		}
		if c == '\t' {
			text[bits/8] |= 0x80 >> (bits % 8)
		}
	}
	if bits == 0 || bits%8 != 0 || !s.Follows('\n') {
		return nil, errors.New("incomplete note after a value")
	}
	s.Next++
	return text, nil
}
