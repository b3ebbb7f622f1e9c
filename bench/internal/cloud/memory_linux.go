package cloud

import (
	"bytes"
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

const pageBytes = 4096

var zeroPage [pageBytes]byte

// A sparseMemory stores the data of a volume. Logs fill their files with zeros in advance, so a
// page takes memory only once it has contained other data.
type sparseMemory struct {
	data   []byte // mapped outside the heap
	isUsed []bool // by page
}

func newSparseMemory(size int64) (*sparseMemory, error) {
	return mapMemory(-1, size, unix.MAP_PRIVATE|unix.MAP_ANONYMOUS|unix.MAP_NORESERVE)
}

// newFileMemory returns a memory that the kernel can write out to a nameless temporary file.
func newFileMemory(size int64) (*sparseMemory, error) {
	file, err := os.CreateTemp("", "raftactor-volume-")
	if err != nil {
		return nil, err
	}
	defer file.Close()
	if err := errors.Join(os.Remove(file.Name()), file.Truncate(size)); err != nil {
		return nil, err
	}
	return mapMemory(int(file.Fd()), size, unix.MAP_SHARED)
}

func mapMemory(fd int, size int64, flags int) (*sparseMemory, error) {
	data, err := unix.Mmap(fd, 0, int(size), unix.PROT_READ|unix.PROT_WRITE, flags)
	if err != nil {
		return nil, err
	}
	return &sparseMemory{data: data, isUsed: make([]bool, size/pageBytes)}, nil
}

// contains reports whether a range lies within the memory.
func (m *sparseMemory) contains(offset uint64, size int) bool {
	return offset+uint64(size) <= uint64(len(m.data))
}

// read returns a range, which is valid until the next write.
func (m *sparseMemory) read(offset uint64, size int) []byte { return m.data[offset:][:size] }

func (m *sparseMemory) write(offset uint64, data []byte) {
	for len(data) > 0 {
		page, part := offset/pageBytes, data[:min(len(data), int(pageBytes-offset%pageBytes))]
		if m.isUsed[page] || !bytes.Equal(part, zeroPage[:len(part)]) {
			m.isUsed[page] = true
			copy(m.data[offset:], part)
		}
		offset, data = offset+uint64(len(part)), data[len(part):]
	}
}

func (m *sparseMemory) free() { _ = unix.Munmap(m.data) } // fails only for a wrong range
