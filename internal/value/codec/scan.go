package codec

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"slices"
	"strconv"
	"unicode/utf8"

	"example.com/raftactor/internal/value/codec/internal/literal"
)

// A scanner reads the tokens of JSON from a buffer, which it refills from a reader if it has one.
// The bytes that a method returns are valid until the next call.
type scanner struct {
	buf     []byte
	next    int // in buf
	dropped int // the number of input bytes before buf

	reader  io.Reader
	readErr error

	holds     int // while positive, the input from heldFrom on stays in buf
	heldFrom  int
	unescaped []byte
}

// setReader sets the input. If it is small and already in memory, setReader copies it into a buffer
// of exactly its size. A durable grain decodes its state in each turn, and would spend a fifth of
// its time on allocating buffers of chunkBytes.
func (s *scanner) setReader(r io.Reader) {
	small, ok := r.(*bytes.Reader)
	if !ok || small.Len() >= chunkBytes {
		s.reader = r
		return
	}
	s.buf = make([]byte, small.Len())
	_, _ = small.Read(s.buf) // fails only if the input is empty
}

// fill reads more input, and reports whether there was any. It may move the contents of buf.
func (s *scanner) fill() bool {
	if s.reader == nil || s.readErr != nil {
		return false
	}
	used := s.next
	if s.holds > 0 {
		used = s.heldFrom - s.dropped
	}
	if used > 0 {
		s.buf = s.buf[:copy(s.buf, s.buf[used:])]
		s.next, s.dropped = s.next-used, s.dropped+used
	}
	if cap(s.buf)-len(s.buf) < chunkBytes/2 {
		s.buf = slices.Grow(s.buf, max(chunkBytes, len(s.buf)))
	}
	for range 100 {
		n, err := s.reader.Read(s.buf[len(s.buf):cap(s.buf)])
		if s.buf, s.readErr = s.buf[:len(s.buf)+n], err; n > 0 || err != nil {
			return n > 0
		}
	}
	s.readErr = io.ErrNoProgress
	return false
}

// has reports whether the input has a byte at this offset from the next byte, and reads more input
// if necessary.
func (s *scanner) has(offset int) bool {
	return s.next+offset < len(s.buf) || s.fillTo(offset)
}

func (s *scanner) fillTo(offset int) bool {
	for s.fill() {
		if s.next+offset < len(s.buf) {
			return true
		}
	}
	return false
}

// follows reports whether the very next byte is c.
func (s *scanner) follows(c byte) bool { return s.has(0) && s.buf[s.next] == c }

// followsAll reports whether the very next bytes are text.
func (s *scanner) followsAll(text string) bool {
	return s.follows(text[0]) && s.has(len(text)-1) && string(s.buf[s.next:][:len(text)]) == text
}

// peek skips white space, and returns the next byte, or 0 at the end.
func (s *scanner) peek() byte {
	if s.next < len(s.buf) && s.buf[s.next] > ' ' {
		return s.buf[s.next]
	}
	return s.skipSpace()
}

func (s *scanner) skipSpace() byte {
	for ; s.has(0); s.next++ {
		if c := s.buf[s.next]; c > ' ' || !literal.IsSpace(c) {
			return c
		}
	}
	return 0
}

// accept consumes c if it is the next token.
func (s *scanner) accept(c byte) bool {
	if s.peek() != c {
		return false
	}
	s.next++
	return true
}

func (s *scanner) expect(c byte) error {
	if !s.accept(c) {
		return s.unexpected(strconv.QuoteRune(rune(c)))
	}
	return nil
}

// unexpected returns the error for the next byte.
func (s *scanner) unexpected(want string) error {
	if !s.has(0) {
		return s.endError()
	}
	return fmt.Errorf("found %q at byte %d, want %s", s.buf[s.next], s.dropped+s.next, want)
}

func (s *scanner) endError() error {
	if s.readErr != nil && s.readErr != io.EOF {
		return s.readErr
	}
	return io.ErrUnexpectedEOF
}

// end returns an error unless only white space is left.
func (s *scanner) end() error {
	if s.peek(); s.has(0) {
		return errors.New("data after the value")
	}
	if s.readErr != io.EOF {
		return s.readErr
	}
	return nil
}

// hold keeps fill from discarding the input from the next token on. It returns the token's
// position, which the caller passes to held to get that input.
func (s *scanner) hold() (start int) {
	s.peek()
	start = s.dropped + s.next
	if s.holds++; s.holds == 1 {
		s.heldFrom = start
	}
	return start
}

// held undoes a call of hold, and returns the input that was consumed since the position start.
func (s *scanner) held(start int) []byte {
	s.holds--
	return s.buf[start-s.dropped : s.next]
}

// more reports whether an object or an array has another element, and consumes the comma or the
// closing bracket.
func (s *scanner) more(end byte, isFirst bool) (bool, error) {
	switch next := s.peek(); {
	case next == end:
		s.next++
		return false, nil
	case isFirst:
		return true, nil
	case next == ',':
		s.next++
		return true, nil
	}
	return false, s.unexpected(fmt.Sprintf("',' or %q", end))
}

// word consumes true, false or null.
func (s *scanner) word(word string) error {
	for i := range len(word) {
		if !s.follows(word[i]) {
			return s.unexpected(word)
		}
		s.next++
	}
	return nil
}

func (s *scanner) number() ([]byte, error) {
	s.peek()
	rest, n := s.buf[s.next:], 0
	for n < len(rest) && literal.IsDigit(rest[n]) {
		n++
	}
	digits := n
	for s.has(n) && literal.IsInNumber(s.buf[s.next+n]) {
		n++
	}
	text := s.buf[s.next : s.next+n]
	isNatural := n == digits && n > 0 && text[0] != '0'
	if !isNatural && !literal.IsNumber(text) {
		return nil, s.unexpected("a number")
	}
	s.next += n
	return text, nil
}

// string returns the contents of a string.
func (s *scanner) string() ([]byte, error) {
	if s.peek() != '"' {
		return nil, s.unexpected("a string")
	}
	hasEscapes, isASCII := false, true
	for n := 1; s.has(n); {
		rest := s.buf[s.next:]
		n += literal.PlainLen(rest[n:])
		switch {
		case n == len(rest):
		case rest[n] == '"':
			s.next += n + 1
			if !hasEscapes && (isASCII || utf8.Valid(rest[1:n])) {
				return rest[1:n], nil
			}
			var err error
			s.unescaped, err = literal.AppendUnescaped(s.unescaped[:0], rest[1:n])
			return s.unescaped, err
		case rest[n] == '\\':
			hasEscapes, n = true, n+2
		case rest[n] < ' ':
			s.next += n
			return nil, s.unexpected("an escape sequence")
		default:
			isASCII, n = false, n+1
		}
	}
	return nil, s.endError()
}
