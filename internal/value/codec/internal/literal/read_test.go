package literal

import (
	"encoding/binary"
	"strconv"
	"testing"
)

func TestEightBytesArePlainIfEachIs(t *testing.T) {
	for position := range 8 {
		for pair := range 1 << 16 { // a byte may borrow from its neighbor
			text := []byte("abcdefgh")
			a, b := byte(pair), byte(pair>>8)
			text[position], text[(position+1)%8] = a, b
			want := isPlain[a] && isPlain[b]
			if got := arePlain(binary.LittleEndian.Uint64(text)); got != want {
				t.Fatalf("%q: got %v, want %v", text, got, want)
			}
		}
	}
}

func TestIntegersAreParsedAsByStrconv(t *testing.T) {
	for _, text := range []string{
		"", "0", "007", "-1", "+1", "1.0", "1e3", "1_0", "999999999999999999",
		"9223372036854775807", "9223372036854775808", "18446744073709551616",
	} {
		signed, err := ParseInt([]byte(text))
		want, wantErr := strconv.ParseInt(text, 10, 64)
		if signed != want || (err == nil) != (wantErr == nil) {
			t.Errorf("%q: got %d, %v, want %d, %v", text, signed, err, want, wantErr)
		}
		unsigned, err := ParseUint([]byte(text))
		wantUnsigned, wantErr := strconv.ParseUint(text, 10, 64)
		if unsigned != wantUnsigned || (err == nil) != (wantErr == nil) {
			t.Errorf("%q: got %d, %v, want %d, %v", text, unsigned, err, wantUnsigned, wantErr)
		}
	}
}
