package printable

import (
	"strings"
	"testing"
	"unicode/utf8"
)

func TestAShortenedTextKeepsItsOperationAndItsRemedy(t *testing.T) {
	text := "opening " + strings.Repeat("é", 1000) + ": enlarge the volume"
	for bytesMax := 100; bytesMax < 104; bytesMax++ {
		got := Shorten(text, bytesMax)
		if len(got) > bytesMax || !utf8.ValidString(got) || !strings.HasPrefix(got, "opening ") ||
			!strings.HasSuffix(got, ": enlarge the volume") || Shorten(got, bytesMax) != got {
			t.Errorf("at most %d bytes: got %q", bytesMax, got)
		}
	}
}
