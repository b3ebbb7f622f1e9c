package syntax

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

// A Scanner reads the tokens of JSON from a buffer, which it refills from a reader if it has one.
// The bytes that a method returns are valid until the next call.
type Scanner struct {
	Buf     []byte
	Next    int // in buf
	dropped int // the number of input bytes before buf

	Reader  io.Reader
	ReadErr error

	holds     int // while positive, the input from heldFrom on stays in buf
	heldFrom  int
	Unescaped []byte
}

// SetReader sets the input. If it is small and already in memory, SetReader copies it into a buffer
// of exactly its size. A durable grain decodes its state in each turn, and would spend a fifth of
// its time on allocating buffers of ChunkBytes.
func (s *Scanner) SetReader(r io.Reader) {
	small, ok := r.(*bytes.Reader)
	if !ok || small.Len() >= ChunkBytes {
		s.Reader = r
		return
	}
	s.Buf = make([]byte, small.Len())
	_, _ = small.Read(s.Buf) // fails only if the input is empty
}

// Fill reads more input, and reports whether there was any. It may move the contents of buf.
func (s *Scanner) Fill() bool {
	if s.Reader == nil || s.ReadErr != nil {
		return false
	}
	used := s.Next
	if s.holds > 0 {
		used = s.heldFrom - s.dropped
	}
	if used > 0 {
		s.Buf = s.Buf[:copy(s.Buf, s.Buf[used:])]
		s.Next, s.dropped = s.Next-used, s.dropped+used
	}
	if cap(s.Buf)-len(s.Buf) < ChunkBytes/2 {
		s.Buf = slices.Grow(s.Buf, max(ChunkBytes, len(s.Buf)))
	}
	for range 100 {
		n, err := s.Reader.Read(s.Buf[len(s.Buf):cap(s.Buf)])
		if s.Buf, s.ReadErr = s.Buf[:len(s.Buf)+n], err; n > 0 || err != nil {
			return n > 0
		}
	}
	s.ReadErr = io.ErrNoProgress
	return false
}

// Has reports whether the input has a byte at this offset from the next byte, and reads more input
// if necessary.
func (s *Scanner) Has(offset int) bool {
	return s.Next+offset < len(s.Buf) || s.fillTo(offset)
}

func (s *Scanner) fillTo(offset int) bool {
	for s.Fill() {
		if s.Next+offset < len(s.Buf) {
			return true
		}
	}
	return false
}

// Follows reports whether the very next byte is c.
func (s *Scanner) Follows(c byte) bool { return s.Has(0) && s.Buf[s.Next] == c }

// FollowsAll reports whether the very next bytes are text.
func (s *Scanner) FollowsAll(text string) bool {
	return s.Follows(text[0]) && s.Has(len(text)-1) && string(s.Buf[s.Next:][:len(text)]) == text
}

// Peek skips white space, and returns the next byte, or 0 at the end.
func (s *Scanner) Peek() byte {
	if s.Next < len(s.Buf) && s.Buf[s.Next] > ' ' {
		return s.Buf[s.Next]
	}
	return s.skipSpace()
}

func (s *Scanner) skipSpace() byte {
	for ; s.Has(0); s.Next++ {
		if c := s.Buf[s.Next]; c > ' ' || !literal.IsSpace(c) {
			return c
		}
	}
	return 0
}

// Accept consumes c if it is the next token.
func (s *Scanner) Accept(c byte) bool {
	if s.Peek() != c {
		return false
	}
	s.Next++
	return true
}

// Expect consumes the token c, or fails.
func (s *Scanner) Expect(c byte) error {
	if !s.Accept(c) {
		return s.Unexpected(strconv.QuoteRune(rune(c)))
	}
	return nil
}

// Unexpected returns the error for the next byte.
func (s *Scanner) Unexpected(want string) error {
	if !s.Has(0) {
		return s.EndError()
	}
	return fmt.Errorf("found %q at byte %d, want %s", s.Buf[s.Next], s.dropped+s.Next, want)
}

// EndError returns the error for input that has ended too early.
func (s *Scanner) EndError() error {
	if s.ReadErr != nil && s.ReadErr != io.EOF {
		return s.ReadErr
	}
	return io.ErrUnexpectedEOF
}

// End returns an error unless only white space is left.
func (s *Scanner) End() error {
	if s.Peek(); s.Has(0) {
		return errors.New("data after the value")
	}
	if s.ReadErr != io.EOF {
		return s.ReadErr
	}
	return nil
}

// Hold keeps fill from discarding the input from the next token on. It returns the token's
// position, which the caller passes to held to get that input.
func (s *Scanner) Hold() (start int) {
	s.Peek()
	start = s.dropped + s.Next
	if s.holds++; s.holds == 1 {
		s.heldFrom = start
	}
	return start
}

// Held undoes a call of hold, and returns the input that was consumed since the position start.
func (s *Scanner) Held(start int) []byte {
	s.holds--
	return s.Buf[start-s.dropped : s.Next]
}

// More reports whether an object or an array has another element, and consumes the comma or the
// closing bracket.
func (s *Scanner) More(end byte, isFirst bool) (bool, error) {
	switch next := s.Peek(); {
	case next == end:
		s.Next++
		return false, nil
	case isFirst:
		return true, nil
	case next == ',':
		s.Next++
		return true, nil
	}
	return false, s.Unexpected(fmt.Sprintf("',' or %q", end))
}

// Word consumes true, false or null.
func (s *Scanner) Word(word string) error {
	for i := range len(word) {
		if !s.Follows(word[i]) {
			return s.Unexpected(word)
		}
		s.Next++
	}
	return nil
}

// Number returns the text of a number.
func (s *Scanner) Number() ([]byte, error) {
	s.Peek()
	rest, n := s.Buf[s.Next:], 0
	for n < len(rest) && literal.IsDigit(rest[n]) {
		n++
	}
	digits := n
	for s.Has(n) && literal.IsInNumber(s.Buf[s.Next+n]) {
		n++
	}
	text := s.Buf[s.Next : s.Next+n]
	isNatural := n == digits && n > 0 && text[0] != '0'
	if !isNatural && !literal.IsNumber(text) {
		return nil, s.Unexpected("a number")
	}
	s.Next += n
	return text, nil
}

// Text returns the contents of a string.
func (s *Scanner) Text() ([]byte, error) {
	if s.Peek() != '"' {
		return nil, s.Unexpected("a string")
	}
	hasEscapes, isASCII := false, true
	for n := 1; s.Has(n); {
		rest := s.Buf[s.Next:]
		n += literal.PlainLen(rest[n:])
		switch {
		case n == len(rest):
		case rest[n] == '"':
			s.Next += n + 1
			if !hasEscapes && (isASCII || utf8.Valid(rest[1:n])) {
				return rest[1:n], nil
			}
			var err error
			s.Unescaped, err = literal.AppendUnescaped(s.Unescaped[:0], rest[1:n])
			return s.Unescaped, err
		case rest[n] == '\\':
			hasEscapes, n = true, n+2
		case rest[n] < ' ':
			s.Next += n
			return nil, s.Unexpected("an escape sequence")
		default:
			isASCII, n = false, n+1
		}
	}
	return nil, s.EndError()
}

// ChunkBytes is the size of the pieces in which a stream is written and read.
const ChunkBytes = 64 << 10
