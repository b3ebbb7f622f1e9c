package codec

import (
	"bytes"
	"errors"
	"reflect"
	"strings"
)

// A note follows a value in a state, and carries information that the value's JSON lacks, such as a
// time zone. It is written as white space, which a member of release 0.2 skips. That member then
// restores the state as it would from its own snapshot, instead of stopping.
//
// A note consists of one of the opening sequences below, a space (0) or a tab (1) for each bit of
// its text, and a line feed.
type note string

const (
	// noteLabel names a pointer, a map or a collection that occurs more than once.
	noteLabel note = "\n\r\n"
	// noteExact contains the zone of a time. After any other value, it contains the value's lossless
	// encoding.
	noteExact note = "\n\r\r"
)

// exactBytesMax limits the size of a lossless encoding that is stored in a note, because the note
// is eight times as large.
const exactBytesMax = 64

func (e *encoder) note(opener note, text string) {
	e.write(string(opener))
	for i := range 8 * len(text) {
		e.buf = append(e.buf, " \t"[text[i/8]>>(7-i%8)&1])
	}
	e.write("\n")
}

// note consumes a note if it is next, and returns its text. Otherwise it returns nil.
func (d *decoder) note(opener note) (text []byte, err error) {
	if !d.rules.isState || !d.followsAll(string(opener)) {
		return nil, nil
	}
	return d.noteText(opener)
}

// noteText consumes the note that is next, and returns its text.
func (s *scanner) noteText(opener note) (text []byte, err error) {
	s.next += len(opener)
	bits := 0
	for ; s.has(0); bits, s.next = bits+1, s.next+1 {
		c := s.buf[s.next]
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
	if bits == 0 || bits%8 != 0 || !s.follows('\n') {
		return nil, errors.New("incomplete note after a value")
	}
	s.next++
	return text, nil
}

// rescueInNote stores a value whose marshal method loses only details, such as a time zone. The
// method's output is in the buffer from start on. If the value's lossless form (see rescue) is
// short, it is appended as a note, which older members can skip. Otherwise it replaces the method's
// output.
func (e *encoder) rescueInNote(p *plan, v reflect.Value, start int) error {
	own, flushed := bytes.Clone(e.buf[start:]), e.flushed
	e.buf = e.buf[:start]
	shared := e.slices.numbers
	e.slices.numbers = nil // a label within a note would have no effect
	err := e.rescue(p, v)
	if e.slices.numbers = shared; err != nil || e.flushed != flushed {
		return err
	}
	if exact := string(e.buf[start:]); len(exact) <= exactBytesMax && !hasNote(e.buf[start:]) {
		e.buf, e.hasOwnBytes = append(e.buf[:start], own...), true
		e.note(noteExact, exact)
	}
	return nil
}

func hasNote(data []byte) bool { return bytes.Contains(data, []byte("\n\r")) }

// correct reads the note after a value, if there is one, and restores the detail that the value's
// JSON has lost, such as a time zone.
func (d *decoder) correct(p *plan, v reflect.Value) error {
	text, err := d.note(noteExact)
	switch {
	case text == nil || !v.IsValid():
		return err
	case p.form == formTime:
		return setZone(v, string(text))
	case setInvalidAddress(v, strings.TrimPrefix(string(text), netipNotePrefix)):
		return nil
	case !p.isOwn && p.form != formNumber, text[0] != signStructure && text[0] != signScalar:
		return nil // the program has changed the type
	}
	v.SetZero()
	return decodeJSON(text, p, v, d.rules)
}
