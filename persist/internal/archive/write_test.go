package archive

import (
	"math/rand/v2"
	"syscall"
	"testing"

	"example.com/raftactor/persist/internal/simfs"
	"example.com/raftactor/persist/internal/vfs"
)

func TestTheBlocksBeforeACutSurviveEachPowerLoss(t *testing.T) {
	s, fs := newStore()
	a := s.OpenArchive(1, 0, 0)
	fill(t, a, 1, 5)
	a.Cut()
	fill(t, a, 6, 8)
	for crashed := range fs.CrashStates(30, rand.New(rand.NewPCG(1, 1))) {
		a := reopen(crashed, 5)
		expect(t, content(t, a), []span{{1, 5}})
		fill(t, a, 6, 9)
		expect(t, content(t, a), []span{{1, 9}})
	}
}

func TestOnlyTheNewestRunOfAMemberInAnOpenStoreWrites(t *testing.T) {
	s, fs := newStore()
	old, current := s.OpenArchive(1, 0, 0), s.OpenArchive(1, 0, 0)
	expect(t, old.Append(blocks(1, 1)), 0)
	s.isClosed = true
	expect(t, current.Append(blocks(1, 1)), 0)
	expect(t, len(fs.Files()), 0)
}

func TestAFailedWriteCanBeRepeated(t *testing.T) {
	for _, kind := range []simfs.Kind{
		simfs.MkdirAll, simfs.Create, simfs.Open, simfs.Write, simfs.Sync,
	} {
		t.Run(kind.String(), func(t *testing.T) {
			s, fs := newStore()
			a := s.OpenArchive(1, 0, 0)
			fill(t, a, 1, 1)
			fs.Inject(simfs.FailFrom(kind, 1, simfs.Fault{Err: syscall.EIO, Written: 100}))
			rest := blocks(2, 8)
			for range 3 {
				rest = rest[a.Append(rest):]
				if kind == simfs.Open { // only the first attempt needs an existing file
					break
				}
			}
			if len(rest) == 0 {
				t.Fatal("no write has failed")
			}
			expect(t, s.warnings.Load(), 1)
			fs.Inject(nil)
			expect(t, content(t, a), []span{{1, rest[0].After}})
			expect(t, a.Append(rest), len(rest))
			a.Cut()
			expect(t, content(t, reopen(fs.Kill(), 8)), []span{{1, 8}})
			expect(t, Verify(fs, "/s")[1].Damaged, nil)
			expect(t, s.Size(), bytesOn(fs))
			expect(t, fs.Handles(), 0)
		})
	}
}

func TestAFailedSyncOfTheDirectoryIsRepeatedByTheNextCut(t *testing.T) {
	s, fs := newStore()
	a := s.OpenArchive(1, 0, 0)
	fill(t, a, 1, 1)
	before := fs.Operations(simfs.SyncDir)
	fs.Inject(simfs.FailFrom(simfs.SyncDir, 1, simfs.Fault{Err: syscall.EIO}))
	a.Cut()
	fs.Inject(nil)
	a.Cut()
	a.Cut() // has nothing to do
	expect(t, fs.Operations(simfs.SyncDir), before+2)
	expect(t, s.warnings.Load(), 1)
}

// A watchedFS counts the uncached writes to its new files, or makes them fail.
type watchedFS struct {
	vfs.OS
	isRefusing        bool
	written, declined int
}

type watchedFile struct {
	vfs.File
	fs *watchedFS
}

func (fs *watchedFS) Create(name string) (vfs.File, error) {
	f, err := fs.OS.Create(name)
	if _, ok := f.(vfs.UncachedFile); ok {
		f = watchedFile{f, fs}
	}
	return f, err
}

func (f watchedFile) WriteUncached(buffers [][]byte, at int64) error {
	if f.fs.isRefusing {
		buffers = [][]byte{buffers[0][1:]} // not aligned
	}
	err := f.File.(vfs.UncachedFile).WriteUncached(buffers, at)
	if err == nil {
		f.fs.written++
	} else {
		f.fs.declined++
	}
	return err
}

func TestUncachedWritesAndTheirFallbackWorkOnARealFileSystem(t *testing.T) {
	for name, isRefusing := range map[string]bool{"aligned": false, "refused": true} {
		t.Run(name, func(t *testing.T) {
			fs, dir := &watchedFS{isRefusing: isRefusing}, t.TempDir()
			a := openStore(fs, dir).OpenArchive(1, 0, 0)
			expect(t, a.Append(blocks(1, 100)), 100)
			fill(t, a, 101, 101) // through the cache
			expect(t, a.Append(blocks(102, 120)), 19)
			a.Cut()
			expect(t, content(t, openStore(fs, dir).OpenArchive(1, 120, 0)), []span{{1, 120}})
			switch {
			case isRefusing:
				expect(t, fs.written, 0)
			case fs.written == 0:
				t.Skip("the file system takes no uncached writes")
			default:
				expect(t, fs.declined, 0)
			}
		})
	}
}
