package digest

import (
	"hash/crc32"
	"unsafe"
)

// A Digest is two checksums with different polynomials. Processors have instructions for both.
type Digest struct{ ieee, castagnoli uint32 }

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// Write adds data to the checksums. It never fails.
func (d *Digest) Write(data []byte) (int, error) {
	d.ieee = crc32.Update(d.ieee, crc32.IEEETable, data)
	d.castagnoli = crc32.Update(d.castagnoli, castagnoli, data)
	return len(data), nil
}

// Sum returns both checksums as one number.
func (d *Digest) Sum() uint64 { return uint64(d.ieee)<<32 | uint64(d.castagnoli) }

// Scramble is the finalizer of SplitMix64. It maps only 0 to 0.
func Scramble(x uint64) uint64 {
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// Placed returns a term of a sum that depends on the position of each part.
func Placed(position, sum uint64) uint64 { return Scramble(Scramble(position+fnvOffset) + sum) }

// OfBytes returns a checksum that is 0 for no bytes.
func OfBytes(data []byte) uint64 {
	if len(data) == 0 {
		return 0
	}
	var d Digest
	_, _ = d.Write(data)
	return Placed(uint64(len(data)), d.Sum())
}

// OfString is [OfBytes] for a string.
func OfString(s string) uint64 { return OfBytes(unsafe.Slice(unsafe.StringData(s), len(s))) }
