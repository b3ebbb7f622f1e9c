package snapshot

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"example.com/raftactor/persist/internal/format"
	"example.com/raftactor/persist/internal/vfs"
)

// A damagingFile changes one byte in each sync.
type damagingFile struct {
	memoryFile
	offset int
}

func (f *damagingFile) Sync() error {
	f.data[f.offset]++
	return nil
}

func TestASnapshotThatIsDamagedInWritingIsNotCommitted(t *testing.T) {
	for stateBytes, step := range map[int]int{0: 1, 100: 1, 3 * ChunkBytes: ChunkBytes / 2} {
		state := someState(stateBytes)
		for offset := len(fileOf(t, header(), state)) - 1; offset >= 0; offset -= step {
			w, err := create(&damagingFile{offset: offset}, header())
			mustDo(t, err)
			_, err = w.Write(state)
			mustDo(t, err)
			handle, err := w.Commit()
			if handle != nil || err == nil || errors.Is(err, format.ErrDamaged) ||
				!strings.Contains(err.Error(), "check the disk") {
				t.Fatalf("damage at %d: got %v, %v, want an error about the disk",
					offset, handle, err)
			}
		}
	}
}

// BenchmarkReadBack reports the time of a snapshot in relation to its time without the reading.
func BenchmarkReadBack(b *testing.B) {
	for _, size := range []int{4 << 10, 1 << 20, 256 << 20} {
		b.Run(fmt.Sprint(size>>10, "KiB"), func(b *testing.B) {
			d := NewDir(vfs.OS{}, filepath.Join(b.TempDir(), "snapshots"), 99, nil)
			mustDo(b, d.Init())
			state := someState(size)
			var whole, reading time.Duration
			for b.Loop() {
				start := time.Now()
				w, err := d.Create(snapshotOwner1, snapshotMeta(4))
				mustDo(b, err)
				_, err = w.Write(state)
				mustDo(b, err)
				handle, err := w.Commit()
				mustDo(b, err)
				whole += time.Since(start)

				file, err := d.fs.Open(filepath.Join(d.dir, handle.(string)))
				mustDo(b, err)
				start = time.Now()
				mustDo(b, d.readBack(file))
				reading += time.Since(start)
				mustDo(b, errors.Join(file.Close(), d.Remove(handle.(string))))
			}
			b.ReportMetric(float64(whole)/float64(b.N), "ns/op")
			b.ReportMetric(float64(reading)/float64(b.N), "reading-ns/op")
			b.ReportMetric(float64(whole)/float64(whole-reading), "with/without")
		})
	}
}
