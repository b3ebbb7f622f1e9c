package format

import (
	"encoding/binary"
	"fmt"
)

// EndName is the name of the end file, which records how far the log is durable. It sorts before
// the segments, so that a tool that copies a running store in name order never gets an end file
// that is ahead of the log.
const EndName = "0000000000000000.end"

// The layout of the end file. Its first block is written once, with an [End] that names no batch,
// and therefore survives every crash. Its second block begins with two copies of the current End,
// in separate sectors.
const (
	EndFileBytes = 2 * BlockBytes
	// EndOffset and EndBytes are the part of the file that is overwritten.
	EndOffset = BlockBytes
	EndBytes  = 2 * EndCopyBytes
	// EndCopyBytes is the distance between the two copies.
	EndCopyBytes = 512
)

const (
	endMagic       = "raftdur\n"
	endRecordBytes = 40
)

// An End states that the log of a store was durable up to a batch.
type End struct {
	StoreID uint64
	// Segment and Sequence identify the batch. They are zero if there is none.
	Segment, Sequence uint64
}

// Put writes the record to the start of b.
func (e End) Put(b []byte) {
	copy(b, endMagic)
	binary.LittleEndian.PutUint32(b[8:], Version)
	binary.LittleEndian.PutUint64(b[12:], e.StoreID)
	binary.LittleEndian.PutUint64(b[20:], e.Segment)
	binary.LittleEndian.PutUint64(b[28:], e.Sequence)
	binary.LittleEndian.PutUint32(b[36:], Checksum(b[:36]))
}

// PutCopies writes both copies of the record to b, whose length is [EndBytes].
func (e End) PutCopies(b []byte) {
	e.Put(b)
	copy(b[EndCopyBytes:], b[:endRecordBytes])
}

// ParseEnd parses a record that [End.Put] wrote.
func ParseEnd(b []byte) (End, error) {
	if len(b) < endRecordBytes || string(b[:len(endMagic)]) != endMagic {
		return End{}, ErrMagic
	}
	if Checksum(b[:36]) != binary.LittleEndian.Uint32(b[36:]) {
		return End{}, ErrChecksum
	}
	if v := binary.LittleEndian.Uint32(b[8:]); v != Version {
		return End{}, fmt.Errorf("%w: version %d, want %d", ErrVersion, v, Version)
	}
	number := func(offset int) uint64 { return binary.LittleEndian.Uint64(b[offset:]) }
	return End{StoreID: number(12), Segment: number(20), Sequence: number(28)}, nil
}
