package snapshot

import (
	"encoding/binary"
	"fmt"

	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/format"
)

// Version is the newest version of the format. Only files with a compressed state use it, so that a
// release that knows only plainVersion can read all other files.
const Version, plainVersion = 2, 1

// ChunkBytes is the length of the state in a chunk. The last chunk may be shorter.
const ChunkBytes = 64 << 10

const (
	headerMagic = "raftsnp\n"
	footerMagic = "raftend\n"

	// prefixBytes is the length of the header's start, which is the same in every version: magic,
	// version and length of the header.
	prefixBytes = 16
	// fixedBytes is the length of the header's fields before the group's name and the configuration.
	fixedBytes    = 88
	checksumBytes = 4
	footerBytes   = 32
	groupBytesMax = 128
)

// damaged returns a DamageError without a file name, which [Dir.describe] adds later.
func damaged(offset int64, text string, args ...any) error {
	return &format.DamageError{Offset: offset, Detail: fmt.Sprintf(text, args...)}
}

func wrongHeaderChecksum(headerBytes int64) error {
	return damaged(0, "the checksum of the header, of %d bytes, is wrong", headerBytes)
}

// A Header begins a file.
type Header struct {
	StoreID uint64
	// Salt is random for each file.
	Salt uint64
	Owner
	// Meta describes the snapshot. Its handle is not stored.
	Meta node.SnapshotMeta
	// IsCompressed reports whether the state is in the form of package compress.
	IsCompressed bool
}

// Validate reports an error for values that a header cannot have.
func (h *Header) Validate() error {
	switch {
	case h.Key == 0 || h.ID == node.None || h.Meta.Index == 0:
		return fmt.Errorf("snapshot at index %d of member %d with incarnation %d: 0 is invalid",
			h.Meta.Index, h.ID, h.Key)
	case !node.IsGroupName(h.Group):
		return fmt.Errorf("invalid name of a group: %q", h.Group)
	case len(h.Meta.Configuration.Members) == 0: // an empty configuration is valid, and takes no bytes
		return nil
	}
	return h.Meta.Configuration.Validate()
}

func (h *Header) append(b []byte) []byte {
	start := len(b)
	var configuration []byte
	if len(h.Meta.Configuration.Members) > 0 {
		configuration = h.Meta.Configuration.Encode()
	}
	version := uint32(plainVersion)
	if h.IsCompressed {
		version = Version
	}
	b = append(b, headerMagic...)
	b = binary.LittleEndian.AppendUint32(b, version)
	length := fixedBytes + len(h.Group) + len(configuration) + checksumBytes
	b = binary.LittleEndian.AppendUint32(b, uint32(length))
	for _, number := range [...]uint64{
		h.StoreID, h.Salt, uint64(h.Key), uint64(h.ID),
		uint64(h.Meta.Index), uint64(h.Meta.Term), uint64(h.Meta.Time),
		uint64(h.Meta.ConfigurationIndex),
	} {
		b = binary.LittleEndian.AppendUint64(b, number)
	}
	b = binary.LittleEndian.AppendUint32(b, uint32(len(h.Group)))
	b = binary.LittleEndian.AppendUint32(b, uint32(len(configuration)))
	b = append(b, h.Group...)
	b = append(b, configuration...)
	return binary.LittleEndian.AppendUint32(b, format.Checksum(b[start:]))
}

// parseHeader parses a header. Its prefix has been checked.
func parseHeader(b []byte) (Header, error) {
	end := len(b) - checksumBytes
	if format.Checksum(b[:end]) != binary.LittleEndian.Uint32(b[end:]) {
		return Header{}, wrongHeaderChecksum(int64(len(b)))
	}
	version := binary.LittleEndian.Uint32(b[8:])
	if version != plainVersion && version != Version {
		return Header{}, fmt.Errorf("%w: version %d, want %d", format.ErrVersion, version, Version)
	}
	decode := node.DecodeConfiguration
	if isEarlyHeader(b[:end]) {
		b, end, decode = withZeroTime(b), end+timeBytes, format.DecodeEarlyConfiguration
	}
	if end < fixedBytes {
		return Header{}, damaged(12, "a header of %d bytes is too short", len(b))
	}
	group, configuration := binary.LittleEndian.Uint32(b[80:]), binary.LittleEndian.Uint32(b[84:])
	if uint64(group)+uint64(configuration) != uint64(end-fixedBytes) {
		return Header{}, damaged(80, "the parts of the header, of %d and %d bytes, do not fill it",
			group, configuration)
	}
	number := func(offset int) uint64 { return binary.LittleEndian.Uint64(b[offset:]) }
	h := Header{
		StoreID: number(16), Salt: number(24), IsCompressed: version == Version,
		Key:   node.Incarnation(number(32)),
		Group: string(b[fixedBytes : fixedBytes+group]), ID: node.ID(number(40)),
		Meta: node.SnapshotMeta{
			Index: node.Index(number(48)), Term: node.Term(number(56)), Time: int64(number(64)),
			ConfigurationIndex: node.Index(number(72)),
		},
	}
	var err error
	if configuration > 0 {
		h.Meta.Configuration, err = decode(b[fixedBytes+group : end])
	}
	if err == nil {
		err = h.Validate()
	}
	if err != nil {
		return Header{}, damaged(prefixBytes, "the header: %v", err)
	}
	return h, nil
}

func appendFooter(b []byte, salt uint64, size int64) []byte {
	start := len(b)
	b = append(b, footerMagic...)
	b = binary.LittleEndian.AppendUint64(b, uint64(size))
	b = binary.LittleEndian.AppendUint64(b, uint64(chunksOf(size)))
	b = append(b, 0, 0, 0, 0)
	return binary.LittleEndian.AppendUint32(b, checksum(b[start:], salt))
}

// chunksOf returns the number of chunks of a state.
func chunksOf(size int64) int64 { return (size + ChunkBytes - 1) / ChunkBytes }

// checksum returns the checksum of numbers followed by data. The numbers are the salt and, for a
// chunk, the chunk's number.
func checksum(data []byte, numbers ...uint64) uint32 {
	var prefix [16]byte
	for i, n := range numbers {
		binary.LittleEndian.PutUint64(prefix[8*i:], n)
	}
	return format.Extend(format.Checksum(prefix[:8*len(numbers)]), data)
}
