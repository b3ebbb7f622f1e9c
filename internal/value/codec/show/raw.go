package show

import (
	"bufio"
	"bytes"
	"encoding/base64"
	"errors"
	"io"

	"example.com/raftactor/internal/value/codec/internal/syntax"
)

// The extended form of a message begins with messageStart, and continues with blanksStart after its
// base64.
const messageStart, blanksStart = string(syntax.SignStructure) + `{"Message":"`, `","Blanks":`

// Raw writes the bytes of a state as they are, but a state that is a message as plain protobuf.
func Raw(w io.Writer, state io.Reader) error {
	s := &syntax.Scanner{Reader: state}
	isMessage := followsWholeMessage(s)
	if s.ReadErr != nil && s.ReadErr != io.EOF {
		return s.ReadErr
	}
	if isMessage {
		s.Next = prefixBytes(s) + len(messageStart)
	}
	unread := io.MultiReader(bytes.NewReader(s.Buf[s.Next:]), state)
	rest := bufio.NewReaderSize(unread, syntax.ChunkBytes)
	if !isMessage {
		_, err := rest.WriteTo(w)
		return err
	}
	if _, err := io.Copy(w, base64.NewDecoder(base64.StdEncoding, untilQuote{rest})); err != nil {
		return err
	}
	if end, _ := rest.Peek(len(blanksStart)); string(end) != blanksStart {
		return errors.New("the state has further fields beside its message")
	}
	return nil
}

// followsWholeMessage reports whether the input is the extended form of a message. A struct that
// embeds a type named Message begins alike, so it looks ahead up to heldBytes. It consumes nothing.
func followsWholeMessage(s *syntax.Scanner) bool {
	if !s.Follows(syntax.SignWhole) {
		return false
	}
	isLong := s.Has(heldBytes)
	rest, ok := bytes.CutPrefix(s.Buf[prefixBytes(s):], []byte(messageStart))
	return ok && (bytes.Contains(rest, []byte(blanksStart)) ||
		isLong && !bytes.Contains(rest[:len(rest)-len(blanksStart)], []byte{'"'}))
}

// untilQuote reads up to a quotation mark, which it does not consume.
type untilQuote struct{ from *bufio.Reader }

func (r untilQuote) Read(b []byte) (int, error) {
	if _, err := r.from.Peek(1); err != nil {
		return 0, err
	}
	data, _ := r.from.Peek(min(len(b), r.from.Buffered()))
	if data, _, _ = bytes.Cut(data, []byte{'"'}); len(data) == 0 {
		return 0, io.EOF
	}
	return r.from.Discard(copy(b, data))
}
