package snapshot

import (
	"encoding/binary"
	"fmt"
	"io"

	"example.com/raftactor/internal/platform/compress"
	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/vfs"
)

// Write writes the file of a snapshot to a stream.
func Write(w io.Writer, h Header, state io.Reader) error {
	if err := h.Validate(); err != nil {
		return err
	}
	chunk := make([]byte, checksumBytes+ChunkBytes)
	for size := int64(0); ; {
		n, err := io.ReadFull(state, chunk[checksumBytes:])
		isEnd := err == io.EOF || err == io.ErrUnexpectedEOF // wrapped errors are failures
		if err != nil && !isEnd {
			return fmt.Errorf("reading the state: %w", err)
		}
		if size == 0 {
			h.IsCompressed = compress.HasMagic(chunk[checksumBytes : checksumBytes+n])
			if _, err := w.Write(h.append(nil)); err != nil {
				return err
			}
		}
		if n > 0 {
			sum := checksum(chunk[checksumBytes:checksumBytes+n], h.Salt, uint64(size/ChunkBytes))
			binary.LittleEndian.PutUint32(chunk, sum)
			if _, err := w.Write(chunk[:checksumBytes+n]); err != nil {
				return err
			}
			size += int64(n)
		}
		if isEnd {
			_, err := w.Write(appendFooter(nil, h.Salt, size))
			return err
		}
	}
}

// Read opens a file that [Write] has written, and first verifies all of it. The reader returns the
// uncompressed state, and its Close closes the file. After an error, the caller must close the
// file.
func Read(file vfs.File) (Header, node.SnapshotReader, error) {
	r, err := newReader(file)
	if err == nil {
		err = r.verify()
	}
	if err != nil {
		return Header{}, nil, err
	}
	if !r.header.IsCompressed {
		return r.header, r, nil
	}
	plain, err := compress.Plain(r)
	return r.header, plain, err
}
