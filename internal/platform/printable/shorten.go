package printable

import "strings"

// Shorten limits the bytes of a text. It leaves out the middle, because an error begins with the
// operation, and ends with the remedy.
func Shorten(text string, bytesMax int) string {
	const gap = " ... "
	if len(text) <= bytesMax {
		return text
	}
	half := (bytesMax - len(gap)) / 2
	return strings.ToValidUTF8(text[:half]+gap+text[len(text)-half:], "")
}
