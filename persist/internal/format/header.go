package format

import (
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"strings"
)

// Version is the version of the layout. It differs from versionWithoutEndFile only in that the
// store has an end file.
const Version = 2

const versionWithoutEndFile = 1

// BlockBytes is the unit of writing. The header of a segment and each batch begin at a multiple of
// it, so that a write never touches durable data.
const BlockBytes = 4096

// Lengths of the headers, and of the footer of a batch.
const (
	SegmentHeaderBytes = 128
	BatchHeaderBytes   = 64
	BatchFooterBytes   = BatchHeaderBytes
)

const (
	segmentMagic = "raftwal\n"
	batchMagic   = 0x54414252 // "RBAT"
	footerMagic  = 0x444e4552 // "REND"
	bootIDMax    = 40
)

// Errors of the decoders.
var (
	ErrMagic    = errors.New("wrong magic number")
	ErrChecksum = errors.New("wrong checksum")
	// ErrVersion means that a newer version has written the data.
	ErrVersion = errors.New("persist: written by a newer version; use that one")
)

// A Position is the position after a batch: its sequence number, and the checksum of its header.
type Position struct {
	Sequence uint64
	Chain    uint32
}

// A SegmentHeader begins a segment.
type SegmentHeader struct {
	StoreID uint64
	// Segment is the number of the segment, which is unique in a store.
	Segment uint64
	// Salt is random for each use of a file. The checksum of each batch includes it, so that older
	// content of the file, or data of a user, is not mistaken for a batch.
	Salt uint64
	// Predecessor is the number of the segment before this one, or zero. The predecessor's data
	// after End is invalid.
	Predecessor uint64
	End         Position
	// BootID is the boot id of the host when the segment was started.
	BootID string
	// Bytes is the length of the file while the segment is the newest one.
	Bytes uint64
	// HasEndFile reports whether the end file records the batches of this segment. Otherwise the
	// segment has version 1.
	HasEndFile bool
}

// Append appends the header to b.
func (h *SegmentHeader) Append(b []byte) []byte {
	start, version := len(b), uint32(versionWithoutEndFile)
	if h.HasEndFile {
		version = Version
	}
	b = append(b, segmentMagic...)
	b = binary.LittleEndian.AppendUint32(b, version)
	b = binary.LittleEndian.AppendUint32(b, h.End.Chain)
	for _, n := range [...]uint64{h.StoreID, h.Segment, h.Salt, h.Predecessor, h.End.Sequence} {
		b = binary.LittleEndian.AppendUint64(b, n)
	}
	b = append(b, make([]byte, SegmentHeaderBytes-(len(b)-start))...)
	copy(b[start+56:start+56+bootIDMax], h.BootID)
	binary.LittleEndian.PutUint64(b[start+56+bootIDMax:], h.Bytes)
	end := len(b) - 4
	binary.LittleEndian.PutUint32(b[end:], Checksum(b[start:end]))
	return b
}

// ParseSegmentHeader parses a header that [SegmentHeader.Append] wrote.
func ParseSegmentHeader(b []byte) (SegmentHeader, error) {
	if len(b) < SegmentHeaderBytes || string(b[:8]) != segmentMagic {
		return SegmentHeader{}, ErrMagic
	}
	b = b[:SegmentHeaderBytes]
	if Checksum(b[:SegmentHeaderBytes-4]) != binary.LittleEndian.Uint32(b[SegmentHeaderBytes-4:]) {
		return SegmentHeader{}, ErrChecksum
	}
	version := binary.LittleEndian.Uint32(b[8:])
	if version != Version && version != versionWithoutEndFile {
		return SegmentHeader{}, fmt.Errorf("%w: version %d, want %d", ErrVersion, version, Version)
	}
	number := func(offset int) uint64 { return binary.LittleEndian.Uint64(b[offset:]) }
	return SegmentHeader{
		StoreID: number(16), Segment: number(24), Salt: number(32), Predecessor: number(40),
		End:    Position{number(48), binary.LittleEndian.Uint32(b[12:])},
		BootID: strings.TrimRight(string(b[56:56+bootIDMax]), "\x00"),
		Bytes:  number(56 + bootIDMax), HasEndFile: version == Version,
	}, nil
}

// A BatchHeader begins a batch: records that are written together.
type BatchHeader struct {
	// PayloadBytes and PayloadChecksum are the length and the checksum of the records.
	PayloadBytes    uint32
	PayloadChecksum uint32
	// Sequence is the number of the batch in the store, across segments.
	Sequence uint64
	// Segment and Offset are the position of the batch.
	Segment uint64
	Offset  uint64
	// Durable is the highest sequence number that was durable when this batch was written.
	Durable uint64
	// Previous is the checksum of the previous batch's header, which may be in another segment.
	Previous uint32
	// Records is the number of records.
	Records uint32
}

// Put writes the header to the start of b, and returns its checksum.
func (h *BatchHeader) Put(b []byte, salt uint64) uint32 { return h.encode(b, batchMagic, salt) }

// PutFooter writes the footer of the batch to the start of b. It has the same fields as the header,
// and ends the last block of the batch.
func (h *BatchHeader) PutFooter(b []byte, salt uint64) { h.encode(b, footerMagic, salt) }

func (h *BatchHeader) encode(b []byte, magic uint32, salt uint64) uint32 {
	b = b[:BatchHeaderBytes]
	binary.LittleEndian.PutUint32(b[0:], magic)
	binary.LittleEndian.PutUint32(b[8:], h.PayloadBytes)
	binary.LittleEndian.PutUint32(b[12:], h.PayloadChecksum)
	binary.LittleEndian.PutUint64(b[16:], h.Sequence)
	binary.LittleEndian.PutUint64(b[24:], h.Segment)
	binary.LittleEndian.PutUint64(b[32:], h.Offset)
	binary.LittleEndian.PutUint64(b[40:], h.Durable)
	binary.LittleEndian.PutUint32(b[48:], h.Previous)
	binary.LittleEndian.PutUint32(b[52:], h.Records)
	binary.LittleEndian.PutUint64(b[56:], 0)
	sum := batchChecksum(b, salt)
	binary.LittleEndian.PutUint32(b[4:], sum)
	return sum
}

// ParseBatchHeader parses a header that [BatchHeader.Put] wrote, and returns its checksum, too.
func ParseBatchHeader(b []byte, salt uint64) (BatchHeader, uint32, error) {
	return parseBatch(b, batchMagic, salt)
}

// ParseBatchFooter parses a footer that [BatchHeader.PutFooter] wrote.
func ParseBatchFooter(b []byte, salt uint64) (BatchHeader, error) {
	h, _, err := parseBatch(b, footerMagic, salt)
	return h, err
}

// MayBeBatch reports whether a block begins like the header of a batch of a segment, or ends like a
// footer. It verifies no checksum, since the salt of the segment is unknown.
func MayBeBatch(block []byte, segment uint64) bool {
	if len(block) < BatchHeaderBytes {
		return false
	}
	has := func(b []byte, magic uint32) bool {
		number, _ := PeekBatchHeader(b)
		return binary.LittleEndian.Uint32(b) == magic && number == segment
	}
	return has(block, batchMagic) || has(block[len(block)-BatchFooterBytes:], footerMagic)
}

// PeekBatchHeader returns fields of the batch header at the start of b, without verification.
func PeekBatchHeader(b []byte) (segment, sequence uint64) {
	return binary.LittleEndian.Uint64(b[24:]), binary.LittleEndian.Uint64(b[16:])
}

func parseBatch(b []byte, magic uint32, salt uint64) (BatchHeader, uint32, error) {
	if len(b) < BatchHeaderBytes || binary.LittleEndian.Uint32(b) != magic {
		return BatchHeader{}, 0, ErrMagic
	}
	b = b[:BatchHeaderBytes]
	sum := binary.LittleEndian.Uint32(b[4:])
	if batchChecksum(b, salt) != sum {
		return BatchHeader{}, 0, ErrChecksum
	}
	return BatchHeader{
		PayloadBytes:    binary.LittleEndian.Uint32(b[8:]),
		PayloadChecksum: binary.LittleEndian.Uint32(b[12:]),
		Sequence:        binary.LittleEndian.Uint64(b[16:]),
		Segment:         binary.LittleEndian.Uint64(b[24:]),
		Offset:          binary.LittleEndian.Uint64(b[32:]),
		Durable:         binary.LittleEndian.Uint64(b[40:]),
		Previous:        binary.LittleEndian.Uint32(b[48:]),
		Records:         binary.LittleEndian.Uint32(b[52:]),
	}, sum, nil
}

// batchChecksum returns the checksum of a header without its checksum field. Its initial value is
// the XOR of the two halves of the salt.
func batchChecksum(b []byte, salt uint64) uint32 {
	sum := crc32.Update(uint32(salt)^uint32(salt>>32), castagnoli, b[:4])
	return crc32.Update(sum, castagnoli, b[8:BatchHeaderBytes])
}

// BatchBytes returns the length of a batch in a segment, in whole blocks.
func BatchBytes(payload int64) int64 {
	return RoundUp(BatchHeaderBytes + payload + BatchFooterBytes)
}

// RoundUp rounds up to whole blocks.
func RoundUp(n int64) int64 { return (n + BlockBytes - 1) / BlockBytes * BlockBytes }
