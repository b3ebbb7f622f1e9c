package cloud

import (
	"bytes"
	"math/rand/v2"
	"slices"
	"testing"
)

func TestSparseMemoryIsLikeASlice(t *testing.T) {
	t.Run("in memory", func(t *testing.T) { compareWithSlice(t, newSparseMemory) })
	t.Run("in a file", func(t *testing.T) { compareWithSlice(t, newFileMemory) })
}

func compareWithSlice(t *testing.T, newMemory func(int64) (*sparseMemory, error)) {
	const size = 8 * pageBytes
	m, err := newMemory(size)
	if err != nil {
		t.Fatal(err)
	}
	defer m.free()
	want, random := make([]byte, size), rand.New(rand.NewPCG(1, 1))
	if m.write(0, want); slices.Contains(m.isUsed, true) {
		t.Errorf("got the used pages %v after writing zeros, want none", m.isUsed)
	}
	for i := range 1000 {
		offset := random.IntN(size)
		data := bytes.Repeat([]byte{byte(random.IntN(3))}, random.IntN(size-offset+1))
		m.write(uint64(offset), data)
		if copy(want[offset:], data); !bytes.Equal(m.read(0, size), want) {
			t.Fatalf("write %d, of %d bytes at %d: the contents differ", i, len(data), offset)
		}
	}
}
