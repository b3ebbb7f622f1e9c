package literal

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strconv"
	"unicode/utf16"
	"unicode/utf8"
)

// IsSpace reports whether c is white space.
func IsSpace(c byte) bool { return c == ' ' || c == '\n' || c == '\r' || c == '\t' }

// IsDigit reports whether c is a decimal digit.
func IsDigit(c byte) bool { return c >= '0' && c <= '9' }

// IsInNumber reports whether c can occur in a number.
func IsInNumber(c byte) bool {
	return IsDigit(c) || c == '-' || c == '+' || c == '.' || c == 'e' || c == 'E'
}

// ParseInt parses a decimal integer.
func ParseInt(text []byte) (int64, error) {
	if n, ok := parseDigits(text); ok {
		return n, nil
	}
	return strconv.ParseInt(string(text), 10, 64)
}

// ParseUint parses a decimal integer without a sign.
func ParseUint(text []byte) (uint64, error) {
	if n, ok := parseDigits(text); ok {
		return uint64(n), nil
	}
	return strconv.ParseUint(string(text), 10, 64)
}

// parseDigits parses the usual integer, which has no sign and is too short to overflow.
func parseDigits(text []byte) (n int64, ok bool) {
	for _, c := range text {
		if !IsDigit(c) {
			return 0, false
		}
		n = 10*n + int64(c-'0')
	}
	return n, len(text) > 0 && len(text) <= 18
}

// IsNumber reports whether s is a valid JSON number.
func IsNumber[S string | []byte](s S) bool {
	i := 0
	accept := func(a, b byte) bool {
		if i == len(s) || s[i] != a && s[i] != b {
			return false
		}
		i++
		return true
	}
	digits := func() bool {
		start := i
		for i < len(s) && IsDigit(s[i]) {
			i++
		}
		return i > start
	}
	accept('-', '-')
	if !accept('0', '0') && !digits() || accept('.', '.') && !digits() {
		return false
	}
	if accept('e', 'E') {
		accept('+', '-')
		return digits() && i == len(s)
	}
	return i == len(s)
}

// isPlain is true for the ASCII bytes that may appear unescaped in a JSON string.
var isPlain = func() (table [256]bool) {
	for c := ' '; c < utf8.RuneSelf; c++ {
		table[c] = c != '"' && c != '\\'
	}
	return table
}()

// arePlain is isPlain for eight bytes at once. A byte that is not ASCII already has its high bit
// set. The subtractions set that bit by underflow for a control character, a quote or a backslash.
func arePlain(bytes uint64) bool {
	const ones = 0x0101010101010101
	controls := bytes - ' '*ones
	quotes, backslashes := (bytes^'"'*ones)-ones, (bytes^'\\'*ones)-ones
	return (bytes|controls|quotes|backslashes)&(0x80*ones) == 0
}

// PlainLen returns the number of bytes at the start of data that are ASCII, and stand for
// themselves in a string.
func PlainLen(data []byte) (n int) {
	for n+8 <= len(data) && arePlain(binary.LittleEndian.Uint64(data[n:])) {
		n += 8
	}
	for n < len(data) && isPlain[data[n]] {
		n++
	}
	return n
}

// AppendUnescaped appends the contents of a string, and replaces its escape sequences. Invalid
// Unicode becomes the replacement character.
func AppendUnescaped(b, text []byte) ([]byte, error) {
	for len(text) > 0 {
		r, size := DecodeCharacter(text)
		if size == 0 {
			return nil, fmt.Errorf("invalid escape sequence at %.6q", string(text))
		}
		b, text = utf8.AppendRune(b, r), text[size:]
	}
	return b, nil
}

// DecodeCharacter returns the first character of the contents of a string, or a size of 0 for an
// invalid escape sequence. Invalid Unicode becomes the replacement character.
func DecodeCharacter(text []byte) (r rune, size int) {
	if r, size = utf8.DecodeRune(text); r != '\\' {
		return r, size
	}
	if r, size = escaped(text); utf16.IsSurrogate(r) {
		low, lowSize := escaped(text[size:])
		if r = utf16.DecodeRune(r, low); r != utf8.RuneError {
			size += lowSize
		}
	}
	return r, size
}

// escaped returns the character of the escape sequence that a text starts with, or a size of 0.
func escaped(text []byte) (r rune, size int) {
	if len(text) < 2 || text[0] != '\\' {
		return 0, 0
	}
	if i := slices.Index([]byte(`"\/bfnrt`), text[1]); i >= 0 {
		return rune("\"\\/\b\f\n\r\t"[i]), 2
	}
	if text[1] == 'u' && len(text) >= 6 {
		if n, err := strconv.ParseUint(string(text[2:6]), 16, 16); err == nil {
			return rune(n), 6
		}
	}
	return 0, 0
}
