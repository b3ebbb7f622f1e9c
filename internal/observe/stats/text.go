package stats

import (
	"strings"

	"example.com/raftactor/internal/platform/printable"
)

// textBytesMax limits a text in a status, which has up to 64 log records.
const textBytesMax = 8 << 10

// WireText converts text to a form that a status can contain: valid UTF-8 of a limited size.
func WireText(text string) string {
	return strings.ToValidUTF8(printable.Shorten(text, textBytesMax), "\uFFFD")
}
