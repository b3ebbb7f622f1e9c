package snapshot

import (
	"encoding/binary"
	"slices"
)

// A header of the early layout lacks the time, and has the early encoding of the configuration.
// The rest of the file is the same in both layouts.
const timeOffset, timeBytes = 64, 8

// isEarlyHeader reports whether a verified header, without its checksum, has the early layout.
//
// In the early layout, the group's name begins at the offset where the current layout stores the
// length of the name. The second byte of that length is always zero. In the early layout, the same
// byte belongs to the name or begins the configuration, and is never zero.
func isEarlyHeader(b []byte) bool {
	const name = fixedBytes - timeBytes
	if len(b) <= name || len(b) > name+1 && b[name+1] == 0 {
		return false
	}
	group, configuration := binary.LittleEndian.Uint32(b[72:]), binary.LittleEndian.Uint32(b[76:])
	return uint64(group)+uint64(configuration) == uint64(len(b)-name)
}

// withZeroTime returns an early header with its fields at the offsets of the current layout.
func withZeroTime(b []byte) []byte {
	return slices.Concat(b[:timeOffset], make([]byte, timeBytes), b[timeOffset:])
}
