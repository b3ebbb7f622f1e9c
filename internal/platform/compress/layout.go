package compress

import "bytes"

const (
	magic = "raftzst\x01"
	// blockBytes is the plain size of each block but the last.
	blockBytes = 256 << 10
	// frameBytesMax limits the frame of a block. zstd adds a few bytes to a block that does not
	// shrink.
	frameBytesMax = blockBytes + 1<<10
	// lengthBytes is the size of an encoded frame length, and sizeBytes is the size of the encoded
	// plain size.
	lengthBytes, sizeBytes = 4, 8
)

// HasMagic reports whether data that begins with start is compressed.
func HasMagic(start []byte) bool { return bytes.HasPrefix(start, []byte(magic)) }
