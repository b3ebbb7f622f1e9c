package querybatch

import (
	"bytes"
	"slices"
	"testing"
)

// golden must not change: clients and members of different releases exchange batches.
const golden = "\x00value\x00\x01b\x02\x03abc\x00"

func TestTheFormatStays(t *testing.T) {
	if got := Append(Append(New(0), "a", []byte("bc")), "", nil); string(got) != golden {
		t.Errorf("got %q, want %q", got, golden)
	}
	got, want := Split([]byte(golden)), [][]byte{[]byte("abc"), nil}
	if !slices.EqualFunc(got, want, bytes.Equal) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTheFormatOfALocalBatchStays(t *testing.T) {
	const want = "\x00value\x00\x01lb\x01\x03abc"
	got := Append(NewLocal(0), "a", []byte("bc"))
	if string(got) != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if parts := Split(got); Len(got) != 1 || len(parts) != 1 || string(parts[0]) != "abc" {
		t.Errorf("got the parts %q and the length %d, want only abc", parts, Len(got))
	}
	for end := range len(want) {
		if parts := Split(got[:end]); parts != nil {
			t.Errorf("%q: got %q, want nil", got[:end], parts)
		}
	}
}

func TestAMalformedBatchHasNoParts(t *testing.T) {
	malformed := []string{
		golden + "x",
		tag + "\x81" + string(make([]byte, PartsMax+1)),
		tag + "\x01\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01",
	}
	for end := range len(golden) {
		malformed = append(malformed, golden[:end])
	}
	for _, batch := range malformed {
		if got := Split([]byte(batch)); got != nil {
			t.Errorf("%q: got %q, want nil", batch, got)
		}
	}
}
