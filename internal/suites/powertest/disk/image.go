package disk

import (
	"bytes"
	"io"
)

// BlockBytes is the size of a block of the file systems.
const BlockBytes = 4096

// An image maps the numbers of blocks to their contents. A missing block contains zeros. A write
// replaces a block and never modifies it, so the clones of an image share their blocks.
type image map[int64]*block

type block [BlockBytes]byte

func readImage(r io.Reader) (m image, size int64, err error) {
	m = image{}
	var next, zeros block
	for ; ; size += BlockBytes {
		if _, err := io.ReadFull(r, next[:]); err == io.EOF {
			return m, size, nil
		} else if err != nil {
			return nil, 0, err
		}
		if !bytes.Equal(next[:], zeros[:]) {
			m[size/BlockBytes] = new(next)
		}
	}
}

func (m image) read(data []byte, offset int64) {
	for len(data) > 0 {
		b := m.copyOf(offset / BlockBytes)
		n := copy(data, b[offset%BlockBytes:])
		data, offset = data[n:], offset+int64(n)
	}
}

func (m image) write(w write) {
	for data, offset := w.data, w.offset; len(data) > 0; {
		b := m.copyOf(offset / BlockBytes)
		n := copy(b[offset%BlockBytes:], data)
		m[offset/BlockBytes] = &b
		data, offset = data[n:], offset+int64(n)
	}
}

func (m image) copyOf(number int64) block {
	if b := m[number]; b != nil {
		return *b
	}
	return block{}
}
