package host

import (
	"strings"
	"unicode"
)

// Trim removes what an editor, a shell or a manifest leaves around a value: spaces, the end of a
// line, invisible characters such as a byte order mark, and quotes.
func Trim(value string) string {
	return strings.TrimFunc(value, func(r rune) bool {
		return unicode.In(r, unicode.White_Space, unicode.Cf) ||
			strings.ContainsRune("\"'`“”„‘’", r)
	})
}

// SplitList returns the items of lists in which commas or white space separate them.
func SplitList(lists ...string) []string {
	return strings.FieldsFunc(strings.Join(lists, ","), func(r rune) bool {
		return r == ',' || unicode.IsSpace(r)
	})
}
