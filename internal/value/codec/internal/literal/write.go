package literal

import (
	"encoding/base64"
	"encoding/binary"
	"math"
	"strconv"
	"unicode/utf8"
)

// escapes contains the escape sequence for each ASCII character in a string, or "" if it needs
// none.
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

// needNoEscape reports whether eight bytes are all ASCII characters that need no escaping. It works
// like arePlain. One test covers both < and >, which differ in one bit.
func needNoEscape(bytes uint64) bool {
	const ones = 0x0101010101010101
	angles, ampersands := ((bytes|2*ones)^'>'*ones)-ones, (bytes^'&'*ones)-ones
	return arePlain(bytes) && (angles|ampersands)&(0x80*ones) == 0
}

// AppendString appends valid UTF-8 as a string.
func AppendString(b []byte, s string) []byte {
	b = append(b, '"')
	start, i := 0, 0
	for i+8 <= len(s) && needNoEscape(binary.LittleEndian.Uint64([]byte(s[i:i+8]))) {
		i += 8
	}
	for ; i < len(s); i++ {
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

// AppendCompact appends valid JSON without its white space, and with the escapes of AppendString.
func AppendCompact(b, data []byte) []byte {
	isInString := false
	for i := 0; i < len(data); i++ {
		switch c := data[i]; {
		case c == '"':
			b, isInString = append(b, c), !isInString
		case c == '\\':
			b = append(b, c, data[i+1])
			i++
		case isInString || !IsSpace(c):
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

// AppendBytes appends data as a string in base64.
func AppendBytes(b, data []byte) []byte {
	return append(base64.StdEncoding.AppendEncode(append(b, '"'), data), '"')
}

// AppendFloat appends a finite number in the notation of JavaScript.
func AppendFloat(b []byte, f float64, bits int) []byte {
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
