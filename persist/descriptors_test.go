package persist

import (
	"errors"
	"io/fs"
	"os"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"example.com/raftactor/persist/internal/vfs"
)

// A scarceFS runs out of file descriptors for some time, at one of the calls that need one.
type scarceFS struct {
	vfs.OS
	errno    syscall.Errno
	duration time.Duration
	// calls counts down to the one that begins the shortage.
	calls atomic.Int64
	since atomic.Pointer[time.Time]
}

func (s *scarceFS) take(name string) error {
	if s.calls.Add(-1) == 0 {
		s.since.Store(new(time.Now()))
	}
	if since := s.since.Load(); since != nil && time.Since(*since) <= s.duration {
		return &fs.PathError{Op: "open", Path: name, Err: s.errno}
	}
	return nil
}

func (s *scarceFS) open(open func(string) (vfs.File, error), name string) (vfs.File, error) {
	if err := s.take(name); err != nil {
		return nil, err
	}
	file, err := open(name)
	if err != nil {
		return nil, err
	}
	return unsyncedFile{file}, nil
}

func (s *scarceFS) Create(n string) (vfs.File, error)       { return s.open(s.OS.Create, n) }
func (s *scarceFS) Open(n string) (vfs.File, error)         { return s.open(s.OS.Open, n) }
func (s *scarceFS) OpenWritable(n string) (vfs.File, error) { return s.open(s.OS.OpenWritable, n) }
func (s *scarceFS) SyncDir(n string) error                  { return s.take(n) }
func (s *scarceFS) MkdirAll(n string) error                 { return os.MkdirAll(n, 0o700) }

func (s *scarceFS) ReadDir(name string) ([]string, error) {
	if err := s.take(name); err != nil {
		return nil, err
	}
	return s.OS.ReadDir(name)
}

// An unsyncedFile saves the time of syncs.
type unsyncedFile struct{ vfs.File }

func (unsyncedFile) Sync() error { return nil }

func optionsOn(files *scarceFS) Options {
	opts := quiet()
	opts.fs = files
	return opts
}

// useAllFiles has a store begin segments, write and read a snapshot, and recycle segments.
func useAllFiles(t *testing.T, s *Store) {
	t.Helper()
	m := mustMember(t, s, "g", 1)
	growSegments(t, s, m, 3)
	last := m.Log().LastIndex()
	must(t, m.Log().Compact(makeSnapshot(t, m, last, 1, 10), last))
	commitAll(t, s, m)
	growSegments(t, s, m, 5)
	reader, err := m.OpenSnapshot(m.Log().Snapshot())
	must(t, err)
	must(t, errors.Join(reader.Close(), m.Close()))
}

func TestAStoreOutlastsALackOfDescriptorsAtAnyCall(t *testing.T) {
	t.Parallel()
	for call, hasLacked := int64(1), true; hasLacked && !t.Failed(); call++ {
		synctest.Test(t, func(t *testing.T) {
			errno := []syscall.Errno{syscall.EMFILE, syscall.ENFILE}[call%2]
			files := &scarceFS{errno: errno, duration: 12 * time.Second}
			s, err := Open(t.TempDir(), optionsOn(files))
			must(t, err)
			defer s.Close()
			files.calls.Store(call)
			useAllFiles(t, s)
			hasLacked = files.since.Load() != nil
			time.Sleep(2 * files.duration)
			must(t, s.Close())
		})
	}
}

func TestCloseEndsTheWaitForADescriptor(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		files := &scarceFS{errno: syscall.EMFILE, duration: time.Hour}
		s, err := Open(t.TempDir(), optionsOn(files))
		must(t, err)
		files.calls.Store(1)
		s.prepareSpare(s.opts.SegmentBytes + 1)
		time.Sleep(time.Minute)
		start := time.Now()
		if err := s.Close(); err != nil || time.Since(start) > time.Second {
			t.Errorf("got %v after %v, want no error at once", err, time.Since(start))
		}
	})
}

// A repair would discard the data of a store that is reported as damaged.
func TestALackOfDescriptorsAtTheStartIsNoDamage(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		dir := t.TempDir()
		s, err := Open(dir, optionsOn(new(scarceFS)))
		must(t, err)
		useAllFiles(t, s)
		must(t, s.Close())
		for call, hasLacked := int64(1), true; hasLacked; call++ {
			files := &scarceFS{errno: syscall.EMFILE}
			files.calls.Store(call)
			s, err := Open(dir, optionsOn(files))
			files.calls.Store(0)
			hasLacked = files.since.Swap(nil) != nil
			if err == nil {
				if m := mustMember(t, s, "g", 1); m.Log().Snapshot().Index == 0 {
					t.Errorf("call %d: the member has lost its snapshot", call)
				}
				must(t, s.Close())
			} else if !errors.Is(err, syscall.EMFILE) || errors.Is(err, ErrDamaged) {
				t.Fatalf("call %d: got %v, want the lack of descriptors", call, err)
			}
		}
	})
}
