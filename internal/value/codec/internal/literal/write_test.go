package literal

import (
	"encoding/binary"
	"testing"
	"unicode/utf8"
)

func TestEightBytesNeedNoEscapeIfNoneDoes(t *testing.T) {
	isKept := func(c byte) bool { return c < utf8.RuneSelf && escapes[c] == "" }
	for position := range 8 {
		for pair := range 1 << 16 { // a byte may borrow from its neighbor
			text := []byte("abcdefgh")
			a, b := byte(pair), byte(pair>>8)
			text[position], text[(position+1)%8] = a, b
			want := isKept(a) && isKept(b)
			if got := needNoEscape(binary.LittleEndian.Uint64(text)); got != want {
				t.Fatalf("%q: got %v, want %v", text, got, want)
			}
		}
	}
}
