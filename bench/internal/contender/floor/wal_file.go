package floor

import (
	"errors"
	"os"
	"path/filepath"

	"example.com/raftactor/bench/internal/fsync"
)

// walFile is a log file of a fixed size, filled with zeros so that a sync has
// no metadata to write, and used over and over, as logs reuse segments.
type walFile struct {
	*os.File
	at int64
}

const walFileBytes = 64 << 20

func newWALFile(dir string) (*walFile, error) {
	f, err := os.Create(filepath.Join(dir, "wal"))
	if err != nil {
		return nil, err
	}
	zeros := make([]byte, 1<<20)
	for range walFileBytes / len(zeros) {
		if _, err := f.Write(zeros); err != nil {
			return nil, errors.Join(err, f.Close())
		}
	}
	return &walFile{File: f}, f.Sync()
}

// append makes bytes durable.
func (f *walFile) append(b []byte) error {
	if f.at+int64(len(b)) > walFileBytes {
		f.at = 0
	}
	if _, err := f.WriteAt(b, f.at); err != nil {
		return err
	}
	f.at += int64(len(b))
	return fsync.Data(f.File)
}
