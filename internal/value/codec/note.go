package codec

import (
	"bytes"
	"reflect"
	"strings"

	"example.com/raftactor/internal/value/codec/internal/syntax"
	"example.com/raftactor/internal/value/codec/schema"
)

// exactBytesMax limits the size of a lossless encoding that is stored in a note, because the note
// is eight times as large.
const exactBytesMax = 64

func (e *encoder) note(opener syntax.Note, text string) {
	e.write(string(opener))
	for i := range 8 * len(text) {
		e.buf = append(e.buf, " \t"[text[i/8]>>(7-i%8)&1])
	}
	e.write("\n")
}

// note consumes a note if it is next, and returns its text. Otherwise it returns nil.
func (d *decoder) note(opener syntax.Note) (text []byte, err error) {
	if !d.rules.isState || !d.FollowsAll(string(opener)) {
		return nil, nil
	}
	return d.NoteText(opener)
}

// rescueInNote stores a value whose marshal method loses only details, such as a time zone. The
// method's output is in the buffer from start on. If the value's lossless form (see rescue) is
// short, it is appended as a note, which older members can skip. Otherwise it replaces the method's
// output.
func (e *encoder) rescueInNote(p *schema.Plan, v reflect.Value, start int) error {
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
		e.note(syntax.NoteExact, exact)
	}
	return nil
}

func hasNote(data []byte) bool { return bytes.Contains(data, []byte("\n\r")) }

// correct reads the note after a value, if there is one, and restores the detail that the value's
// JSON has lost, such as a time zone.
func (d *decoder) correct(p *schema.Plan, v reflect.Value) error {
	text, err := d.note(syntax.NoteExact)
	switch {
	case text == nil || !v.IsValid():
		return err
	case p.Form == schema.FormTime:
		return setZone(v, string(text))
	case setInvalidAddress(v, strings.TrimPrefix(string(text), netipNotePrefix)):
		return nil
	case !p.IsOwn && p.Form != schema.FormNumber,
		text[0] != syntax.SignStructure && text[0] != syntax.SignScalar:
		return nil // the program has changed the type
	}
	v.SetZero()
	return decodeJSON(text, p, v, d.rules)
}
