package persist

import (
	"bytes"
	"errors"
	"math/rand/v2"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"

	"example.com/raftactor/persist/internal/simfs"
	"example.com/raftactor/persist/internal/vfs"
)

// newDirectSegment returns a segment of 8 MiB that is written directly after two small batches.
func newDirectSegment(t *testing.T, disk vfs.FS, dir string) *logSegment {
	must(t, disk.MkdirAll(dir))
	file, err := disk.Create(filepath.Join(dir, "segment"))
	must(t, err)
	g := &logSegment{file: file, size: 8 << 20, direct: directWrites{after: 2}}
	t.Cleanup(func() { must(t, g.release()) })
	must(t, file.Truncate(g.size))
	must(t, file.Sync())
	return g
}

func (g *logSegment) isDirect() bool {
	g.direct.mu.Lock()
	defer g.direct.mu.Unlock()
	return g.direct.writer != nil
}

// blockAt returns the content that these tests write at an offset.
func blockAt(offset int64) []byte {
	return bytes.Repeat([]byte{byte(1 + offset/vfs.DirectAlignment%255)}, vfs.DirectAlignment)
}

func writeBlocks(t *testing.T, g *logSegment, at int64, count int) (end int64) {
	var batch []byte
	for range count {
		batch = append(batch, blockAt(at+int64(len(batch)))...)
	}
	must(t, g.writeSynced(batch, at))
	return at + int64(len(batch))
}

func expectBlock(t *testing.T, g *logSegment, at int64) {
	g.mu.RLock()
	defer g.mu.RUnlock()
	got := make([]byte, 100)
	if err := g.readAt(got, at+7); err != nil || !bytes.Equal(got, blockAt(at)[:len(got)]) {
		t.Errorf("got %x and %v at the offset %d", got, err, at)
	}
}

func TestASegmentIsWrittenDirectlyAfterASeriesOfSmallBatches(t *testing.T) {
	g, end := newDirectSegment(t, simfs.New(), "/store"), int64(0)
	small := func() { end = writeBlocks(t, g, end, 1) }
	large := func() { end = writeBlocks(t, g, end, vfs.DirectBytesMax/vfs.DirectAlignment+1) }
	read := func() { expectBlock(t, g, end-vfs.DirectAlignment) }
	for k, step := range []struct {
		take     func()
		isDirect bool
	}{
		{small, false},
		{small, true},
		{small, true},
		{read, false},
		{small, false},
		{small, true},
		{large, false},
		{small, false},
		{read, false},
		{small, false},
		{small, true},
	} {
		if step.take(); g.isDirect() != step.isDirect {
			t.Fatalf("step %d: got direct writes %v, want %v", k, g.isDirect(), step.isDirect)
		}
	}
}

// A refusingFile is on a file system whose direct I/O is missing, or needs larger blocks.
type refusingFile struct {
	vfs.File
	failure error
	tries   int
}

func (f *refusingFile) OpenDirect() (vfs.DirectWriter, error) {
	if f.tries++; f.failure != nil {
		return nil, f.failure
	}
	return refusingWriter{}, nil
}

type refusingWriter struct{}

func (refusingWriter) WriteAt([]byte, int64) (int, error) { return 0, syscall.EINVAL }
func (refusingWriter) Close() error                       { return nil }

func TestAFileSystemThatRefusesDirectWritesGetsOrdinaryOnes(t *testing.T) {
	failures := map[string]error{"at the switch": syscall.EINVAL, "at a write": nil}
	for name, failure := range failures {
		t.Run(name, func(t *testing.T) {
			g, end := newDirectSegment(t, simfs.New(), "/store"), int64(0)
			file := &refusingFile{File: g.file, failure: failure}
			g.file = file
			for range 10 {
				end = writeBlocks(t, g, end, 1)
			}
			for at := int64(0); at < end; at += vfs.DirectAlignment {
				expectBlock(t, g, at)
			}
			if file.tries != 1 {
				t.Errorf("got %d tries, want 1", file.tries)
			}
		})
	}
}

func TestReadersSeeEachWriteToARealFile(t *testing.T) { readBesideWrites(t, t.TempDir()) }

// readBesideWrites reads ahead of the writer, too, which would leave stale pages in the cache.
func readBesideWrites(t *testing.T, dir string) {
	g := newDirectSegment(t, vfs.OS{}, dir)
	var end atomic.Int64
	var reader sync.WaitGroup
	wake := make(chan struct{}, 1)
	reader.Go(func() {
		for range wake {
			expectBlock(t, g, end.Load()-vfs.DirectAlignment)
		}
	})
	for k := range 120 {
		blocks := 1 + rand.N(3)
		if k%50 == 49 {
			blocks = vfs.DirectBytesMax/vfs.DirectAlignment + 1
		}
		end.Store(writeBlocks(t, g, end.Load(), blocks))
		if rand.N(6) == 0 {
			wake <- struct{}{}
		}
	}
	close(wake)
	reader.Wait()
	for at := int64(0); at < end.Load(); at += vfs.DirectAlignment {
		expectBlock(t, g, at)
	}
}

func TestASegmentDoesNotSwitchDuringARead(t *testing.T) {
	g, end := newDirectSegment(t, simfs.New(), "/store"), int64(0)
	g.mu.RLock()
	defer g.mu.RUnlock()
	for range 3 {
		end = writeBlocks(t, g, end, 1)
	}
	if g.isDirect() {
		t.Error("got direct writes beside a reader")
	}
}

type brokenWriter struct{ refusingWriter }

func (brokenWriter) WriteAt([]byte, int64) (int, error) { return 0, syscall.EIO }

// The sync after a failed direct write succeeds, because the page cache has nothing to write.
func TestAFailedDirectWriteIsAnError(t *testing.T) {
	g := newDirectSegment(t, simfs.New(), "/store")
	g.direct.writer = brokenWriter{}
	if err := g.writeSynced(blockAt(0), 0); !errors.Is(err, syscall.EIO) {
		t.Errorf("got %v, want EIO", err)
	}
}

type syncCountingFile struct {
	vfs.File
	syncs int
}

func (f *syncCountingFile) Sync() error {
	f.syncs++
	return f.File.Sync()
}

// A direct write bypasses the page cache, but not the cache of the disk.
func TestADirectWriteIsSynced(t *testing.T) {
	g := newDirectSegment(t, simfs.New(), "/store")
	end := writeBlocks(t, g, writeBlocks(t, g, 0, 1), 1)
	file := &syncCountingFile{File: g.file}
	g.file = file
	if writeBlocks(t, g, end, 1); !g.isDirect() || file.syncs != 1 {
		t.Errorf("got %d syncs with direct writes %v, want 1 and true", file.syncs, g.isDirect())
	}
}
