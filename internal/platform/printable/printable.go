// Package printable makes the invisible characters of a text visible.
//
// Panics, addresses and log records may contain the input of any user. In a terminal or on a page,
// a character that reverses the direction of writing, or an escape sequence, would change what an
// operator reads, and perhaps the command that the operator copies.
//
// JSON is escaped in two ways. The status page decodes its JSON and shows the strings, so it needs
// escapes that are still visible after decoding ([JSON]). Scripts need the data itself, so the JSON
// of raftctl uses escapes that decode to the original text ([Text]).
package printable

import (
	"fmt"
	"strconv"
	"strings"
	"unicode"
	"unicode/utf16"
	"unicode/utf8"
)

// Text replaces each invisible character, except line breaks and tabs, by an escape such as \u202e.
// The escapes use JSON's syntax, so a text that is JSON keeps its meaning.
func Text(text string) string {
	out := make([]byte, 0, len(text))
	for _, r := range text { // U+FFFD replaces invalid UTF-8
		out = AppendRune(out, r)
	}
	return string(out)
}

// AppendRune is [Text] for one character.
func AppendRune(b []byte, r rune) []byte {
	if !isInvisible(r) {
		return utf8.AppendRune(b, r)
	}
	for _, unit := range utf16.AppendRune(nil, r) {
		b = fmt.Appendf(b, `\u%04x`, unit)
	}
	return b
}

// Line is like [Text], but also escapes line breaks and tabs, for a text that must stay within its
// line or column.
func Line(text string) string { return breaks.Replace(Text(text)) }

var breaks = strings.NewReplacer("\n", `\n`, "\t", `\t`)

// JSON applies [Text] to the content of each string in valid JSON, so that the escapes are still
// there after decoding.
func JSON(data []byte) []byte {
	out := make([]byte, 0, len(data))
	for len(data) > 0 {
		r, size := firstRune(data)
		if isInvisible(r) {
			out = append(out, strings.ReplaceAll(Text(string(r)), `\`, `\\`)...)
		} else {
			out = append(out, data[:size]...)
		}
		data = data[size:]
	}
	return out
}

// firstRune decodes the first character of JSON, which may be an escape.
func firstRune(data []byte) (r rune, size int) {
	if data[0] != '\\' {
		return utf8.DecodeRune(data)
	}
	r, _, rest, err := strconv.UnquoteChar(string(data[:min(len(data), len(`\u0000`))]), '"')
	if err != nil { // \/, or a surrogate, which Go's encoders do not write
		return '\\', 1
	}
	return r, min(len(data), len(`\u0000`)) - len(rest)
}

func isInvisible(r rune) bool {
	if r < utf8.RuneSelf {
		return unicode.IsControl(r) && r != '\n' && r != '\t'
	}
	return unicode.In(r, unicode.Cc, unicode.Cf, unicode.Zl, unicode.Zp,
		unicode.Other_Default_Ignorable_Code_Point)
}
