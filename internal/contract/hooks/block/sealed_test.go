package block

import (
	"bytes"
	"math"
	"testing"

	"example.com/raftactor/node"
)

func TestASealedBlockHasItsHeaderAndItsRecords(t *testing.T) {
	sealed := pack(records).Seal(testKey)
	expect(t, len(sealed), 2*Alignment)
	b := unseal(sealed, testKey)
	if b == nil {
		t.Fatal("the block is damaged")
	}
	want := Header{After: 4, First: 7, Last: math.MaxUint64, Term: 3, Version: 2, Time: 1000}
	expect(t, b.Header, want)
	expect(t, unpack(b, 0), records)
}

func TestEachFlippedBitAndEachTruncationIsDamage(t *testing.T) {
	b := pack(records[:2])
	sealed := b.Seal(testKey)
	for bit := range 8 * len(b.Data) {
		damaged := bytes.Clone(sealed)
		damaged[bit/8] ^= 1 << (bit % 8)
		if unseal(damaged, testKey) != nil {
			t.Errorf("the block is intact with bit %d flipped", bit)
		}
		if unseal(sealed[:bit/8], testKey) != nil {
			t.Errorf("the block is intact with only %d bytes", bit/8)
		}
	}
}

func TestTheBlockOfADifferentMemberIsDamage(t *testing.T) {
	expect(t, unseal(pack(records).Seal(testKey), testKey+1), nil)
}

// The fuzzer cannot guess checksums, so the target also seals its input as the records of a block.
func FuzzABlockFromAFile(f *testing.F) {
	b := pack(records[:2])
	f.Add(b.Seal(testKey), uint64(b.Last))
	f.Add(b.Data[HeaderBytes:], uint64(b.Last))
	f.Add([]byte("\x00\x00\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01\x02x"), uint64(7))
	f.Fuzz(func(t *testing.T, data []byte, last uint64) {
		wrapped := Block{
			First: 7, Last: node.Index(last),
			Data: append(make([]byte, HeaderBytes), data...),
		}
		for _, sealed := range [][]byte{data, wrapped.Seal(testKey)} {
			b := unseal(sealed, testKey)
			if b == nil || b.Last == 0 {
				continue
			}
			if all := unpack(b, 0); len(all) == 0 || all[len(all)-1].Index != b.Last {
				t.Errorf("got %v, want records up to the index %d", all, b.Last)
			}
		}
	})
}
