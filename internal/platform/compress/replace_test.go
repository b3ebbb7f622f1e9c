package compress

import (
	"bytes"
	"io"
	"slices"
	"testing"
	"testing/iotest"
)

func TestTheStartOfCompressedDataCanBeReplaced(t *testing.T) {
	old := text(2*blockBytes + 77)
	plain, err := Plain(dataOf(compressed(t, old, len(old))))
	if err != nil {
		t.Fatal(err)
	}
	for _, size := range []int{1, blockBytes, blockBytes + 1, len(old)} {
		replaced, err := ReplaceStart(plain, int64(size), noise(size))
		if err != nil {
			t.Fatal(err)
		}
		stored, _ := io.ReadAll(io.NewSectionReader(replaced, 0, replaced.Size()))
		got, err := readAll(stored)
		want := slices.Concat(noise(size), old[size:])
		if err != nil || !HasMagic(stored) || !bytes.Equal(got, want) {
			t.Errorf("%d bytes: got %d other bytes, %v", size, len(got), err)
		}
	}
}

func TestTheStartOfPlainDataCanShrink(t *testing.T) {
	replaced, err := ReplaceStart(dataOf([]byte("a long start, and the rest")), 12, []byte("less"))
	if err == nil {
		reader := io.NewSectionReader(replaced, 0, replaced.Size())
		err = iotest.TestReader(reader, []byte("less, and the rest"))
	}
	if err != nil {
		t.Error(err)
	}
}
