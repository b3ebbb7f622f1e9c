package persist

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"example.com/raftactor/persist/internal/format"
)

func skipIfOpenFilesAreProtected(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("no program can delete or move a file that the store has open for writing")
	}
}

func TestAStoreFailsWhenItLosesAFile(t *testing.T) {
	remove := func(pattern string) func(string) error {
		return func(dir string) error {
			names, err := filepath.Glob(filepath.Join(dir, pattern))
			return errors.Join(err, os.RemoveAll(names[0]))
		}
	}
	move := func(dir string) error { return os.Rename(dir, dir+".old") }
	for name, lose := range map[string]func(dir string) error{
		"deleted": os.RemoveAll,
		"moved":   move,
		"replaced by a copy": func(dir string) error {
			return errors.Join(move(dir), os.CopyFS(dir, os.DirFS(dir+".old")))
		},
		"replaced by a file": func(dir string) error {
			return errors.Join(move(dir), os.WriteFile(dir, nil, 0o600))
		},
		"an old segment":     remove(format.SegmentName(1)),
		"the newest segment": remove(format.SegmentName(2)),
		"the lock":           remove(lockName),
		"the end file":       remove(format.EndName),
		"all snapshots":      remove(snapshotsDir),
		"a snapshot":         remove(snapshotsDir + "/*"),
	} {
		t.Run(name, func(t *testing.T) {
			if !strings.Contains(name, "snapshot") {
				skipIfOpenFilesAreProtected(t)
			}
			dir := filepath.Join(t.TempDir(), "data")
			s := mustOpen(t, dir, quiet())
			m := mustMember(t, s, "g", 1)
			growSegments(t, s, m, 2)
			must(t, m.Log().Compact(makeSnapshot(t, m, 1, 1, 10), 1))
			commitAll(t, s, m)
			s.monitor.check()
			must(t, s.failure())
			must(t, lose(dir))
			s.monitor.check()
			err := s.Close()
			if !errors.Is(err, os.ErrNotExist) || !strings.Contains(err.Error(), "was deleted") {
				t.Errorf("got %v, want a lost file", err)
			}
		})
	}
}

func TestAStoreFailsWhenASegmentIsTruncated(t *testing.T) {
	for name, number := range map[string]uint64{"an old segment": 1, "the newest segment": 2} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			s := mustOpen(t, dir, quiet())
			m := mustMember(t, s, "g", 1)
			growSegments(t, s, m, 2)
			must(t, os.Truncate(filepath.Join(dir, format.SegmentName(number)), 0))
			s.monitor.check()
			want := format.SegmentName(number) + " was truncated"
			if err := s.Close(); err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want an error with %q", err, want)
			}
		})
	}
}

func TestASegmentThatRecoveryHasShortenedIsNoLoss(t *testing.T) {
	dir := t.TempDir()
	s := mustOpen(t, dir, quiet())
	growSegments(t, s, mustMember(t, s, "g", 1), 2)
	for range 2 {
		must(t, s.Close())
		s = mustOpen(t, dir, quiet())
		s.monitor.check()
	}
	must(t, s.Close())
}

func TestAnIdleMemberIsNotifiedOfADeletedDirectory(t *testing.T) {
	skipIfOpenFilesAreProtected(t)
	synctest.Test(t, func(t *testing.T) {
		dir, opts := t.TempDir(), quiet()
		opts.synchronous = false
		s := mustOpen(t, dir, opts)
		defer s.Close()
		failed := make(chan error, 1)
		mustMember(t, s, "g", 1).OnFailure(func(err error) { failed <- err })
		synctest.Wait()
		must(t, os.RemoveAll(dir))
		time.Sleep(2 * monitorInterval)
		if len(failed) == 0 {
			t.Error("the member was not notified")
		}
	})
}

func TestAnotherWorkingDirectoryIsNoLoss(t *testing.T) {
	first := t.TempDir()
	t.Chdir(first)
	s := mustOpen(t, "data", quiet())
	t.Chdir(t.TempDir())
	s.monitor.check()
	t.Chdir(first)
	must(t, s.Close())
}
