package resources

import (
	"regexp"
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

// comment matches what a shell would drop as a comment, even at the start of a trimmed value.
var comment = regexp.MustCompile(`(?m)(^|[ \t])#.*`)

// HasComment reports whether a value has text that a shell would drop as a comment.
func HasComment(value string) bool { return comment.MatchString(value) }

// WithoutComments removes the shell comments from a list of patterns for certificate names. Spaces
// separate the patterns, so each word of a comment would otherwise count as a pattern, and admit
// certificates.
func WithoutComments(list string) string { return Trim(comment.ReplaceAllString(list, "")) }

// SplitList splits lists at commas and white space, and returns all their items.
func SplitList(lists ...string) []string {
	return strings.FieldsFunc(strings.Join(lists, ","), func(r rune) bool {
		return r == ',' || unicode.IsSpace(r)
	})
}
