package codec

import (
	"encoding/binary"
	"testing"
)

func TestEightBytesAreLiteralIfEachIs(t *testing.T) {
	for position := range 8 {
		for pair := range 1 << 16 { // a byte may borrow from its neighbor
			text := []byte("abcdefgh")
			a, b := byte(pair), byte(pair>>8)
			text[position], text[(position+1)%8] = a, b
			want := isLiteral[a] && isLiteral[b]
			if got := areLiteral(binary.LittleEndian.Uint64(text)); got != want {
				t.Fatalf("%q: got %v, want %v", text, got, want)
			}
		}
	}
}
