package persist

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/replay/replaytest"
	"example.com/raftactor/persist/internal/simfs"
	"example.com/raftactor/persist/internal/vfs"
)

// To fill a segment with zeros takes longer than all else that is done when a store is opened.
func TestTheNextOpeningFindsASpare(t *testing.T) {
	noneLeft(t)
	disk := simfs.New()
	filled := func() int64 {
		var most int64
		names, err := disk.ReadDir(useDir)
		must(t, err)
		for _, name := range names {
			if strings.HasSuffix(name, spareSuffix) {
				most = max(most, int64(len(disk.Content(filepath.Join(useDir, name)))))
			}
		}
		return most
	}
	for seed := range uint64(3) {
		made := disk.Operations(simfs.Create)
		opts := withWriter(disk, seed)
		opts.ClusterID = "north"
		s := mustOpen(t, useDir, opts)
		s.background.work.Wait()
		if size := filled(); size != opts.SegmentBytes {
			t.Errorf("opening %d leaves a spare of %d bytes, want %d", seed+1, size, opts.SegmentBytes)
		}
		if n := disk.Operations(simfs.Create) - made; seed > 0 && n != 1 {
			t.Errorf("opening %d has made %d files, want the next spare only", seed+1, n)
		}
		must(t, s.Close())
	}
}

// What a spare holds means nothing: not rubbish, and not the batches of a segment that it was.
func TestTheContentOfASpareDoesNotMatter(t *testing.T) {
	contents := map[string]func(disk *simfs.FS, s *Store) []byte{
		"rubbish": func(_ *simfs.FS, s *Store) []byte {
			b := make([]byte, s.pool.size)
			replaytest.FillRandom(rand.New(rand.NewPCG(1, 2)), b)
			return b
		},
		"the segment in front": func(disk *simfs.FS, s *Store) []byte {
			return disk.Content(filepath.Join(useDir, s.wal.segment.name))
		},
	}
	for name, content := range contents {
		for _, restarted := range []bool{true, false} {
			t.Run(fmt.Sprintf("%s, machine restarted: %v", name, restarted), func(t *testing.T) {
				disk, s := inMemory(t)
				m := &twin{name: MemberName{Group: "g", ID: 1}}
				must(t, m.open(s))
				must(t, s.pool.prepare())
				for first := s.wal.segment; s.wal.segment == first || s.wal.offset < s.wal.segment.size/2; {
					if s.wal.segment == first {
						write(t, disk, filepath.Join(useDir, s.pool.ready[0].name), content(disk, s))
					}
					must(t, m.append(1, 3001))
					m.sync()
					s.writeNext()
				}
				must(t, m.compare())
				image := disk.Kill()
				if restarted {
					image = disk.PowerLoss(simfs.CrashPoint{})
				}
				s = mustOpen(t, useDir, onDisk(image, 2))
				must(t, m.reopen(s))
				if s.Recovery().TailDropped != nil {
					t.Errorf("got %+v", s.Recovery().TailDropped)
				}
			})
		}
	}
}

// One sector is all that a small batch has of records. When that is gone, the watermark behind it
// knows that it was durable, and so does any later batch.
func TestAWatermarkProvesThatALostBatchExisted(t *testing.T) {
	for _, restarted := range []bool{true, false} {
		disk, s := inMemory(t)
		m := mustMember(t, s, "g", 1)
		appendSome(t, m, 1, 1, 100, node.EntryCommand)
		at := s.wal.offset
		commitAll(t, s, m)
		s.writeWatermark()
		must(t, disk.Zero(filepath.Join(useDir, s.wal.segment.name), at, simfs.SectorBytes))
		image := disk.Kill()
		if restarted {
			image = disk.PowerLoss(simfs.CrashPoint{})
		}
		_, err := Open(useDir, onDisk(image, 2))
		isDamage(t, err, s.wal.segment.name, MemberName{Group: "g", ID: 1})
		var damage *DamageError
		if errors.As(err, &damage); damage.Offset != at {
			t.Errorf("got %v, want offset %d", err, at)
		}
	}
}

// The log shares the disk with the next segment. At most one piece of zeros may wait in front of
// its sync.
func TestZerosDoNotDelayTheSyncOfTheLog(t *testing.T) {
	var dirty, most int64
	disk := &plantedFS{FS: simfs.New()}
	must(t, disk.MkdirAll(useDir))
	disk.write = func(f vfs.File, _ string, p []byte, offset int64) error {
		dirty += int64(len(p))
		most = max(most, dirty)
		_, err := f.WriteAt(p, offset)
		return err
	}
	disk.sync = func(f vfs.File, _ string) error {
		dirty = 0
		return f.Sync()
	}
	must(t, (&segmentPool{fs: disk, dir: useDir, size: 4 * zeroBytes, throttled: true}).prepare())
	if dirty != 0 || most != zeroBytes {
		t.Errorf("up to %d bytes waited for a sync, and %d still do: want %d and 0", most, dirty, zeroBytes)
	}
}

// A log that has filled its segment does not wait until all of the next one is zeros.
func TestFillingStopsWhenTheLogWaits(t *testing.T) {
	disk := &plantedFS{FS: simfs.New()}
	must(t, disk.MkdirAll(useDir))
	s := &segmentPool{fs: disk, dir: useDir, size: 8 * zeroBytes}
	written := 0
	disk.write = func(f vfs.File, _ string, p []byte, offset int64) error {
		if written++; written == 3 {
			s.hurry.Store(true)
		}
		_, err := f.WriteAt(p, offset)
		return err
	}
	must(t, s.prepare())
	f, err := disk.Open(s.path(s.ready[0].name))
	must(t, err)
	size, err := f.Size()
	must(t, err)
	if written != 3 || size != s.size {
		t.Errorf("%d pieces were written of a spare with %d bytes, want 3 of %d", written, size, s.size)
	}
	must(t, f.Close())
}

// Large commands on a slow disk: each batch needs a new segment. Its file must be ready by then.
func TestANewSegmentDelaysABatchByFourSyncs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const syncTime = 10 * time.Millisecond
		disk := &plantedFS{FS: simfs.New()}
		disk.sync = func(f vfs.File, _ string) error {
			time.Sleep(syncTime)
			return f.Sync()
		}
		disk.syncDir = func(dir string) error {
			time.Sleep(syncTime)
			return disk.FS.SyncDir(dir)
		}
		opts := withWriter(disk.FS, 1)
		opts.fs = disk
		s := mustOpen(t, useDir, opts)
		defer s.Close()
		m := mustMember(t, s, "g", 1)
		for round := range 5 {
			appendSome(t, m, 1, 1, int(opts.SegmentBytes/2), node.EntryCommand)
			start, done := time.Now(), make(chan error, 1)
			if !m.Sync(uint64(round+1), func(_ uint64, err error) { done <- err }) {
				must(t, <-done)
			}
			if syncs := time.Since(start) / syncTime; round > 0 && syncs != 1+4 {
				t.Errorf("batch %d takes the time of %d syncs, want 5", round+1, syncs)
			}
		}
	})
}
