package block

import (
	"encoding/binary"
	"hash/crc32"

	"example.com/raftactor/node"
)

const (
	// HeaderBytes is the size of an encoded header.
	HeaderBytes = 64
	// Alignment divides the size of a sealed block. It allows direct writes, and lets a reader find
	// the next block after a damaged one.
	Alignment = 4096
	// magic ends with the version of the format.
	magic = "hst1"
)

var (
	castagnoli = crc32.MakeTable(crc32.Castagnoli)
	padding    [Alignment]byte
)

// SealedBytes returns the size in a file of a block with the given length of Data.
func SealedBytes(dataBytes int) int { return (dataBytes + Alignment - 1) &^ (Alignment - 1) }

// Seal returns the block as it is stored for the member with the given key. It writes the header
// and the padding in place, where no reader looks, so the block must not grow any more.
func (b *Block) Seal(key node.Incarnation) []byte {
	h, records := append(b.Data[:0], magic+"\x00\x00\x00\x00"...), b.Data[HeaderBytes:]
	h = binary.LittleEndian.AppendUint32(h, crc32.Checksum(records, castagnoli))
	h = binary.LittleEndian.AppendUint32(h, b.Version)
	for _, n := range [...]uint64{
		uint64(len(records)), uint64(b.After), uint64(b.First), uint64(b.Last), uint64(b.Term),
		uint64(b.Time),
	} {
		h = binary.LittleEndian.AppendUint64(h, n)
	}
	binary.LittleEndian.PutUint32(h[4:], headerSum(h, key))
	return append(b.Data, padding[:SealedBytes(len(b.Data))-len(b.Data)]...)
}

// headerSum includes the key, so that neither another member's block nor a user's data passes for a
// header.
func headerSum(header []byte, key node.Incarnation) uint32 {
	return crc32.Update(uint32(key), castagnoli, header[8:HeaderBytes])
}

// ParseHeader decodes the first HeaderBytes of a sealed block, which can have at most bytesMax. It
// also returns the length of the block's Data.
func ParseHeader(data []byte, key node.Incarnation, bytesMax int64) (_ Header, bytes int, ok bool) {
	at := func(offset int) uint64 { return binary.LittleEndian.Uint64(data[offset:]) }
	if bytesMax < HeaderBytes || string(data[:4]) != magic ||
		binary.LittleEndian.Uint32(data[4:]) != headerSum(data, key) ||
		at(16) > uint64(bytesMax-HeaderBytes) {
		return Header{}, 0, false
	}
	return Header{
		After: node.Index(at(24)), First: node.Index(at(32)), Last: node.Index(at(40)),
		Term: node.Term(at(48)), Time: int64(at(56)),
		Version: binary.LittleEndian.Uint32(data[12:]),
	}, HeaderBytes + int(at(16)), true
}

// IsIntact reports whether the records of a block that was read from a file match its header.
func (b *Block) IsIntact() bool {
	sum := crc32.Checksum(b.Data[HeaderBytes:], castagnoli)
	return sum == binary.LittleEndian.Uint32(b.Data[8:]) && b.hasValidRecords()
}
