package codec

import (
	"encoding/base64"
	"math"
	"strconv"
	"unicode/utf8"
)

// The characters that begin the extended forms. None of them can begin a value of JSON, so an
// older member fails on them, and no ordinary value is mistaken for one.
const (
	signStructure = '!' // the structure of a value, in place of its own encoding
	signScalar    = '#' // a string that is not UTF-8, or a number that is not finite
	signPointer   = '&' // a pointer to a value that is encoded as null
	signReference = '*' // the value with the label that follows
	// signWhole precedes JSON in place of a protobuf message. No message has a field 0.
	signWhole = 0
)

// escapes has the replacement of each ASCII character in a string, or "".
var escapes = func() (table [utf8.RuneSelf]string) {
	const hex = "0123456789abcdef"
	for c := range table {
		if c < ' ' || c == '<' || c == '>' || c == '&' {
			table[c] = `\u00` + string(hex[c>>4]) + string(hex[c&15])
		}
	}
	for i, c := range "\"\\\b\f\n\r\t" {
		table[c] = `\` + string(`"\bfnrt`[i])
	}
	return table
}()

// escapeAt returns the replacement of the character at s[i] and its size, or "" and 1.
func escapeAt[S string | []byte](s S, i int) (escape string, size int) {
	switch c := s[i]; {
	case c < utf8.RuneSelf:
		return escapes[c], 1
	case c != 0xe2 || i+2 >= len(s) || s[i+1] != 0x80:
	case s[i+2] == 0xa8:
		return `\u2028`, 3
	case s[i+2] == 0xa9:
		return `\u2029`, 3
	}
	return "", 1
}

func appendString(b []byte, s string) []byte {
	b = append(b, '"')
	start := 0
	for i := 0; i < len(s); i++ {
		if c := s[i]; c < utf8.RuneSelf && escapes[c] == "" {
			continue
		}
		if escape, size := escapeAt(s, i); escape != "" {
			b = append(append(b, s[start:i]...), escape...)
			start = i + size
		}
	}
	return append(append(b, s[start:]...), '"')
}

// appendCompact appends valid JSON without its white space, and with the escapes of appendString.
func appendCompact(b, data []byte) []byte {
	isInString := false
	for i := 0; i < len(data); i++ {
		switch c := data[i]; {
		case c == '"':
			b, isInString = append(b, c), !isInString
		case c == '\\':
			b = append(b, c, data[i+1])
			i++
		case isInString || !isSpace(c):
			if escape, size := escapeAt(data, i); escape != "" {
				b = append(b, escape...)
				i += size - 1
			} else {
				b = append(b, c)
			}
		}
	}
	return b
}

func appendBytes(b, data []byte) []byte {
	return append(base64.StdEncoding.AppendEncode(append(b, '"'), data), '"')
}

// appendFloat appends a finite number in the notation of JavaScript.
func appendFloat(b []byte, f float64, bits int) []byte {
	small, large := 1e-6, 1e21
	if bits == 32 {
		small, large = float64(float32(small)), float64(float32(large))
	}
	if size := math.Abs(f); size == 0 || size >= small && size < large {
		return strconv.AppendFloat(b, f, 'f', -1, bits)
	}
	b = strconv.AppendFloat(b, f, 'e', -1, bits)
	if n := len(b); string(b[n-4:n-1]) == "e-0" { // the exponent is not padded
		return append(b[:n-2], b[n-1])
	}
	return b
}

func isSpace(c byte) bool { return c == ' ' || c == '\n' || c == '\r' || c == '\t' }
func isDigit(c byte) bool { return c >= '0' && c <= '9' }

func parseInt(text []byte) (int64, error) {
	if n, ok := parseDigits(text); ok {
		return n, nil
	}
	return strconv.ParseInt(string(text), 10, 64)
}

func parseUint(text []byte) (uint64, error) {
	if n, ok := parseDigits(text); ok {
		return uint64(n), nil
	}
	return strconv.ParseUint(string(text), 10, 64)
}

// parseDigits parses the usual integer, which has no sign and is too short to overflow.
func parseDigits(text []byte) (n int64, ok bool) {
	for _, c := range text {
		if !isDigit(c) {
			return 0, false
		}
		n = 10*n + int64(c-'0')
	}
	return n, len(text) > 0 && len(text) <= 18
}

// isNumber reports whether a text is a number of JSON.
func isNumber[S string | []byte](s S) bool {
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
		for i < len(s) && isDigit(s[i]) {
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
