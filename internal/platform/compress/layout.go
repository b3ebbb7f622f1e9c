package compress

import "bytes"

const (
	magic = "raftzst\x01"
	// blockBytes is the plain size of each block but the last.
	blockBytes = 256 << 10
	// frameBytesMax limits the frame of a block. zstd adds a few bytes to one that does not shrink.
	frameBytesMax = blockBytes + 1<<10
	// lengthBytes encode the length of a frame, and sizeBytes the plain size.
	lengthBytes, sizeBytes = 4, 8
)

// HasMagic reports whether data that begins with start is compressed.
func HasMagic(start []byte) bool { return bytes.HasPrefix(start, []byte(magic)) }
