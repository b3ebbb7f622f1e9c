package snapshot

import (
	"encoding/binary"
	"io"
	"math/rand/v2"
	"slices"
	"testing"

	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/format"
	"example.com/raftactor/persist/internal/vfs"
)

// memoryFile is a file in memory.
type memoryFile struct{ data []byte }

func (f *memoryFile) ReadAt(p []byte, off int64) (int, error) {
	if off >= int64(len(f.data)) {
		return 0, io.EOF
	}
	n := copy(p, f.data[off:])
	if n < len(p) {
		return n, io.EOF
	}
	return n, nil
}

func (f *memoryFile) WriteAt(p []byte, off int64) (int, error) {
	if end := int(off) + len(p); end > len(f.data) {
		f.data = slices.Grow(f.data, end-len(f.data))[:end]
	}
	return copy(f.data[off:], p), nil
}

func (f *memoryFile) Size() (int64, error) { return int64(len(f.data)), nil }

func (f *memoryFile) Truncate(size int64) error {
	f.data = append(f.data[:0:0], f.data[:size]...)
	return nil
}

func (*memoryFile) Sync() error  { return nil }
func (*memoryFile) Close() error { return nil }

// A memoryFS has one file, whatever its name.
type memoryFS struct {
	vfs.FS
	file vfs.File
}

func (f memoryFS) Create(string) (vfs.File, error) { return f.file, nil }
func (memoryFS) Rename(string, string) error       { return nil }
func (memoryFS) Remove(string) error               { return nil }
func (memoryFS) SyncDir(string) error              { return nil }

// create creates a snapshot with a header.
func create(file vfs.File, h Header) (node.SnapshotWriter, error) {
	d := NewDir(memoryFS{file: file}, "snapshots", h.StoreID, nil)
	d.Random = func() uint64 { return h.Salt }
	return d.Create(h.Owner, h.Meta)
}

// header is one that has everything.
func header() Header {
	h := Header{
		StoreID: 0x5701e, Salt: 0x5a17, Key: 0xabcdef, Group: "orders.eu-1", ID: 3,
		Meta: node.SnapshotMeta{
			Index: 1000, Term: 7, Time: 1_700_000_000_000_000_000, ConfigurationIndex: 900,
			Configuration: node.NewConfiguration(
				node.Member{ID: 1, Suffrage: node.Voter, Incarnation: 11, Address: "host-1:7000"},
				node.Member{ID: 3, Suffrage: node.Voter, Incarnation: 0xabcdef, System: "system-3", Address: "host-3:7000"},
				node.Member{ID: 4, Suffrage: node.Learner, Address: "host-4:7000"},
			),
		},
	}
	h.Meta.Configuration.Group = 0x6009
	return h
}

// state is the same bytes for the same seed, on every machine.
func state(seed uint64, size int) []byte {
	source := rand.New(rand.NewPCG(seed, 0))
	b := make([]byte, size)
	for i := range b {
		b[i] = byte(source.Uint32())
	}
	return b
}

// fileOf is a complete file.
func fileOf(t testing.TB, h Header, state []byte) []byte {
	t.Helper()
	file := &memoryFile{}
	w, err := create(file, h)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := w.Write(state); err != nil {
		t.Fatal(err)
	}
	if _, err := w.Commit(); err != nil {
		t.Fatal(err)
	}
	return file.data
}

// repaired is a copy whose header has the right checksum, and the length that it has room for, so
// that the data under the checksum is parsed.
func repaired(file []byte) []byte {
	if len(file) < prefixBytes+checksumBytes {
		return file
	}
	file = append([]byte(nil), file...)
	copy(file, headerMagic)
	binary.LittleEndian.PutUint32(file[8:], plainVersion)
	length := min(int(binary.LittleEndian.Uint32(file[12:])), len(file)-footerBytes)
	if length < prefixBytes+checksumBytes {
		return file
	}
	binary.LittleEndian.PutUint32(file[12:], uint32(length))
	end := length - checksumBytes
	binary.LittleEndian.PutUint32(file[end:], format.Checksum(file[:end]))
	if length >= fixedBytes {
		footer := file[len(file)-footerBytes:]
		salt := binary.LittleEndian.Uint64(file[24:])
		binary.LittleEndian.PutUint32(footer[footerBytes-checksumBytes:],
			checksum(footer[:footerBytes-checksumBytes], salt))
	}
	return file
}

func commit(t testing.TB, w node.SnapshotWriter) {
	t.Helper()
	_, err := w.Commit()
	mustDo(t, err)
}
