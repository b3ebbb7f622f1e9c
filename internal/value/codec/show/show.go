package show

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"

	"example.com/raftactor/internal/platform/printable"
	"example.com/raftactor/internal/value/codec/internal/literal"
	"example.com/raftactor/internal/value/codec/internal/syntax"
	"example.com/raftactor/internal/value/codec/internal/trail"
)

// Stored data does not name its encoding, so [State] can only try to read it.
var (
	// ErrMessage reports that a whole state is a protobuf message.
	ErrMessage = errors.New("it is a protobuf message")
	// ErrForeign reports data that the default encoding has not written as JSON. It may be plain
	// protobuf, or come from a Codec or a state machine.
	ErrForeign = errors.New("it is not JSON")
)

// heldBytes is the output that State holds back, so that foreign data that merely begins like JSON
// yields no output.
const heldBytes = 1 << 20

// A shower converts the default encoding into plain JSON, without the types of the values.
type shower struct {
	syntax.Scanner
	out []byte
	// sink receives out whenever that has heldBytes. It is nil in a key, a command and a result,
	// which stay in out, and contain no references.
	sink    io.Writer
	sinkErr error
	paths   labelPaths

	depthMax int
	// isExtended allows the extended forms. isInKey is true within an extended key.
	isExtended, isInKey bool
}

// State writes a state as compact JSON, in which invisible characters are escaped. It needs no
// types, and little memory for any size. It drops marks and notes, and spells the extended forms as
// docs/operating/inspecting.md describes.
func State(w io.Writer, state io.Reader) error {
	s := &shower{Reader: state, sink: w, depthMax: trail.StateDepthMax, isExtended: true}
	if followsWholeMessage(&s.Scanner) {
		return ErrMessage
	}
	err := s.whole()
	switch {
	case s.sinkErr != nil:
		return s.sinkErr
	case s.ReadErr != nil && s.ReadErr != io.EOF:
		return s.ReadErr
	case err != nil:
		return fmt.Errorf("%w: %v", ErrForeign, err)
	}
	_, err = w.Write(s.out)
	return err
}

// Append is like [State] for a command or a result. If that is not JSON, it returns b and
// false.
func Append(b, data []byte) (_ []byte, ok bool) {
	s := shower{Buf: data, out: b, depthMax: trail.CommandDepthMax}
	s.isExtended = s.Follows(syntax.SignWhole) || s.Follows('{') || s.Follows('[') ||
		s.FollowsAll(`#"`) || s.FollowsAll("!{") // protobuf may begin with a sign, too
	if s.whole() != nil {
		return b, false
	}
	return s.out, true
}

// whole converts all input. The encoder begins with no white space other than a preamble, but
// protobuf often does: a line feed is the tag of its first field.
func (s *shower) whole() error {
	s.Next += prefixBytes(&s.Scanner)
	if s.Has(0) && literal.IsSpace(s.Buf[s.Next]) {
		return s.Unexpected("a value")
	}
	if err := s.value(); err != nil {
		return err
	}
	return s.End()
}

var knownPreambles = []string{syntax.PreambleOld, syntax.PreambleNew, syntax.PreambleUnknown}

// value converts the next value, and records its label.
func (s *shower) value() (err error) {
	next := s.Peek()
	for s.isExtended && (next == syntax.SignStructure || next == syntax.SignPointer) {
		s.Next++
		next = s.Peek()
	}
	if next == syntax.SignScalar && !s.isExtended || next == syntax.SignReference && s.sink == nil {
		return s.Unexpected("a value")
	}
	switch next {
	case '{':
		err = s.container('}')
	case '[':
		err = s.container(']')
	case '"':
		err = s.text()
	case 't':
		err = s.copyWord("true")
	case 'f':
		err = s.copyWord("false")
	case 'n':
		err = s.copyWord("null")
	case syntax.SignScalar:
		err = s.scalar()
	case syntax.SignReference:
		return s.reference()
	default:
		var number []byte
		number, err = s.Number()
		s.out = append(s.out, number...)
	}
	if label := s.label(); label != "" {
		s.paths.record(label)
	}
	return err
}

func (s *shower) copyWord(word string) error {
	s.out = append(s.out, word...)
	return s.Word(word)
}

// container converts an object or an array, which the character end closes.
func (s *shower) container(end byte) error {
	if s.paths.depth() == s.depthMax {
		return fmt.Errorf("more than %d levels", s.depthMax)
	}
	s.out = append(s.out, s.Buf[s.Next])
	s.Next++
	s.paths.enter()
	defer s.paths.leave()
	for index := 0; ; index++ {
		more, err := s.More(end, index == 0)
		if !more {
			s.out = append(s.out, end)
			return err
		}
		if index > 0 {
			s.out = append(s.out, ',')
		}
		if end == ']' {
			s.paths.setIndex(index)
		} else if err := s.name(); err != nil {
			return err
		}
		if err := s.value(); err != nil {
			return err
		}
		if err := s.flushIfFull(); err != nil {
			return err
		}
	}
}

// name converts a name and its colon. An extended key that is no string becomes the string of its
// JSON.
func (s *shower) name() (err error) {
	start, sink := len(s.out), s.sink
	s.sink = nil
	if s.Peek() == syntax.SignStructure && !s.isInKey { // a key contains no map
		s.isInKey = true
		err = s.value()
		s.isInKey = false
	} else {
		err = s.text()
	}
	if s.sink = sink; err != nil {
		return err
	}
	if s.out[start] != '"' {
		s.out = literal.AppendString(s.out[:start], string(s.out[start:]))
	}
	s.paths.setName(s.out[start:])
	s.out = append(s.out, ':')
	return s.Expect(':')
}

// text converts a string in pieces, because it may be as large as the state.
func (s *shower) text() error {
	if err := s.Expect('"'); err != nil {
		return err
	}
	s.out = append(s.out, '"')
	for s.Has(0) {
		rest := s.Buf[s.Next:]
		plain := rest[:literal.PlainLen(rest)]
		if n := bytes.IndexByte(plain, deleteCharacter); n >= 0 {
			plain = plain[:n]
		}
		s.out = append(s.out, plain...)
		s.Next += len(plain)
		if len(plain) < len(rest) {
			if rest[len(plain)] == '"' {
				s.out = append(s.out, '"')
				s.Next++
				return nil
			}
			if err := s.character(); err != nil {
				return err
			}
		}
		if err := s.flushIfFull(); err != nil {
			return err
		}
	}
	return s.EndError()
}

// deleteCharacter is the only control character that JSON need not escape below U+0080.
const deleteCharacter = 0x7f

// character converts an escape sequence, or a character that is not plain ASCII.
func (s *shower) character() error {
	const escapeBytesMax = len(`\ud83d\ude00`)
	s.Has(escapeBytesMax - 1)
	rest := s.Buf[s.Next:]
	r, size := literal.DecodeCharacter(rest)
	switch {
	case size == 0 || rest[0] < ' ':
		return s.Unexpected("an escape sequence")
	case r < ' ' || r == '"' || r == '\\':
		s.out = append(s.out, rest[:size]...)
	default: // also for the escapes of < and &, so that a search finds these characters
		s.out = printable.AppendRune(s.out, r)
	}
	s.Next += size
	return nil
}

// scalar converts a number that is not finite, or a string that is not UTF-8.
func (s *shower) scalar() error {
	s.Next++
	if s.FollowsAll(`"NaN"`) || s.FollowsAll(`"+Inf"`) || s.FollowsAll(`"-Inf"`) {
		return s.text()
	}
	s.out = append(s.out, `{"$bytes":`...)
	err := s.text()
	s.out = append(s.out, '}')
	return err
}

// reference converts a reference into the path of its value.
func (s *shower) reference() error {
	s.Next++
	label := s.label()
	if label == "" {
		return s.Unexpected("a label")
	}
	s.out = append(s.paths.appendPath(append(s.out, `{"$ref":`...), label), '}')
	return nil
}

// label consumes the white space after a value, and returns the text of the label in it, or "".
// Other white space is no error, because a json.RawMessage may contain any.
func (s *shower) label() (text string) {
	for s.Has(0) && literal.IsSpace(s.Buf[s.Next]) {
		if !s.FollowsAll(string(syntax.NoteLabel)) {
			s.Next++
		} else if label, err := s.NoteText(syntax.NoteLabel); err == nil {
			text = string(label)
		}
	}
	return text
}

func (s *shower) flushIfFull() error {
	if len(s.out) >= heldBytes && s.sink != nil {
		_, s.sinkErr = s.sink.Write(s.out)
		s.out = s.out[:0]
	}
	return s.sinkErr
}

// prefixBytes returns the length of the sign and the preamble that precede a whole value. Call it
// before any input is consumed.
func prefixBytes(s *syntax.Scanner) (n int) {
	if s.Follows(syntax.SignWhole) {
		n++
	}
	if s.Has(n+1) && slices.Contains(knownPreambles, string(s.Buf[n:n+2])) {
		n += 2
	}
	if s.Follows(syntax.SignWhole) &&
		!(s.Has(n) && (s.Buf[n] == syntax.SignStructure || s.Buf[n] == 'n')) {
		return 0
	}
	return n
}
