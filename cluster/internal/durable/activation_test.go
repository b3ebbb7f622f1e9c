package durable

import (
	"errors"
	"strings"
	"testing"
	"unicode/utf8"
)

func TestALongCauseKeepsItsBeginningAndItsRemedy(t *testing.T) {
	const cause, remedy = "a field may have moved:", "declare it again"
	text := textOf(errors.New(cause + strings.Repeat("€", 10_000) + remedy))
	if !strings.HasPrefix(text, cause) || !strings.HasSuffix(text, remedy) ||
		len(text) > 2*textBytesMax || !utf8.ValidString(text) {
		t.Errorf("got %q, want a short text in UTF-8 with the cause and the remedy", text)
	}
	whole := strings.Repeat("a", textBytesMax) + remedy
	if got := textOf(errors.New(whole)); got != whole {
		t.Errorf("got %q, want the whole text", got)
	}
}

func TestAGrainStaysInItsPartition(t *testing.T) {
	if got := partitionOf("123456789", 1000); got != 0xCBF43926%1000 {
		t.Errorf("got the partition %d", got)
	}
}
