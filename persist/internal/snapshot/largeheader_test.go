package snapshot

import (
	"bytes"
	"encoding/binary"
	"errors"
	"testing"

	"example.com/raftactor/persist/internal/format"
)

// A measuredFile records its largest read.
type measuredFile struct {
	data    []byte
	readMax int
}

func (f *measuredFile) ReadAt(p []byte, at int64) (int, error) {
	f.readMax = max(f.readMax, len(p))
	return bytes.NewReader(f.data).ReadAt(p, at)
}

func (f *measuredFile) Size() (int64, error) { return int64(len(f.data)), nil }

func (*measuredFile) Close() error { return nil }

func TestALargeHeaderIsLoadedOnlyWithTheRightChecksum(t *testing.T) {
	const end = 3*ChunkBytes + 100
	f := &measuredFile{data: make([]byte, end+checksumBytes+footerBytes)}
	copy(f.data, headerMagic)
	binary.LittleEndian.PutUint32(f.data[8:], Version+1)
	binary.LittleEndian.PutUint32(f.data[12:], end+checksumBytes)
	if _, err := newReader(f); !errors.As(err, new(*format.DamageError)) || f.readMax > ChunkBytes {
		t.Errorf("got %v after a read of %d bytes, want damage after small reads", err, f.readMax)
	}
	binary.LittleEndian.PutUint32(f.data[end:], format.Checksum(f.data[:end]))
	if _, err := newReader(f); !errors.Is(err, format.ErrVersion) {
		t.Errorf("got %v, want %v", err, format.ErrVersion)
	}
}
