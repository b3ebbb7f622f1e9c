package simfs

import (
	"bytes"
	"sync/atomic"
)

const (
	// SectorBytes is the unit that a disk writes completely or not at all.
	SectorBytes = 512
	// chunkSectors is the number of sectors that are copied when an image changes one of them.
	chunkSectors = 64
)

// A sector never changes once it is part of a file, so images share it. A nil *sector stands for
// zeros.
type sector [SectorBytes]byte

// A chunk is a run of sectors. Only the image that owns it may change it.
type chunk struct {
	owner   uint64
	sectors [chunkSectors]*sector
}

var zeroSector sector

// owners generates the owner numbers for copy-on-write. An image changes data with its own number
// in place, and copies other data first. It takes a new number whenever it shares its data.
var owners atomic.Uint64

func newOwner() uint64 { return owners.Add(1) }

// bytes returns the content, which must not be changed.
func (s *sector) bytes() []byte {
	if s == nil {
		return zeroSector[:]
	}
	return s[:]
}

// cut returns the sector with zeros after the first n bytes.
func (s *sector) cut(n int) *sector {
	switch {
	case s == nil || n <= 0:
		return nil
	case n >= SectorBytes || bytes.Equal(s[n:], zeroSector[n:]):
		return s
	case bytes.Equal(s[:n], zeroSector[:n]):
		return nil
	}
	c := new(sector)
	copy(c[:n], s[:n])
	return c
}

// orNil returns the sector, or nil if it is all zeros.
func (s *sector) orNil() *sector {
	if s != nil && *s == zeroSector {
		return nil
	}
	return s
}

// flip returns the sector with one bit inverted.
func (s *sector) flip(bit int) *sector {
	c := new(sector)
	copy(c[:], s.bytes())
	c[bit/8] ^= 1 << (bit % 8)
	return c.orNil()
}

func (s *sector) equal(other *sector) bool {
	return s == other || bytes.Equal(s.bytes(), other.bytes())
}

// garbage returns a sector of pseudo-random bytes.
func garbage(seed uint64) *sector {
	s := new(sector)
	for i := 0; i < SectorBytes; i += 8 {
		seed += 0x9e3779b97f4a7c15
		x := mix(seed)
		for j := range 8 {
			s[i+j] = byte(x >> (8 * j))
		}
	}
	return s
}

// mix is the output function of SplitMix64.
func mix(x uint64) uint64 {
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
