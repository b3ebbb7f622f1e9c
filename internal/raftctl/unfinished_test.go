package raftctl

import (
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/resources/rescue"
	"example.com/raftactor/persist"
)

// interruptRestore leaves a directory as a restore of a and b does that is killed after a.
func interruptRestore(t *testing.T, backups, dir string) {
	marker := filepath.Join(dir, "raftctl-unfinished")
	read := sync.OnceValues(func() ([]byte, error) { return os.ReadFile(marker) })
	_, err := rescue.RestoreAll(dir, 1, map[string]string{
		"a": filepath.Join(backups, "a.backup"), "b": filepath.Join(backups, "b.backup"),
	}, func() { _, _ = read() })
	must(t, err)
	content, err := read()
	must(t, err)
	must(t, rescue.WithStore(dir, func(s *persist.Store) error { return s.Delete("b", 1) }))
	must(t, os.WriteFile(marker, content, 0o600))
}

func TestAnInterruptedRestoreIsRejectedUntilItIsRepeated(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		const want = "has not finished"
		backups, source := backUpTwice(t, "a", "b")[0], t.TempDir()
		mustCtl(t, "restore", "--all", backups, source)
		for _, command := range [][]string{
			{"restore", "--all", backups}, {"recover", "--all", source, "--yes", "--into"},
		} {
			dir := writeStoreOfOther(t)
			interruptRestore(t, backups, dir)
			_, err := raftactor.Open(newSystem(), "b", raftactor.Options{Dir: dir}, add)
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Fatalf("got %v, want %q", err, want)
			}
			for _, args := range [][]string{
				{"wal", "verify"},
				{"groups", "stored"},
				{"recover", "--all"},
				{"restore", filepath.Join(backups, "b.backup")},
			} {
				expectOutput(t, exitFailed, want, append(args, dir)...)
			}

			timed(t, exitOK, "are replaced; "+filepath.Join(dir, "old-1")+" has", append(command, dir)...)
			expectStored(t, dir, "a b other")
			expectStored(t, filepath.Join(dir, "old-1"), "a other")
			for _, name := range []string{"a", "b"} {
				v := listCalled(t, newSystem(), name, raftactor.Options{Dir: dir})
				expectList(t, v, name)
				must(t, v.Close(t.Context()))
			}
		}
	})
}

// writeStoreOfOther returns a directory with data of the group "other".
func writeStoreOfOther(t *testing.T) string {
	dir := t.TempDir()
	v := listCalled(t, newSystem(), "other", raftactor.Options{Dir: dir})
	propose(t, v, "kept")
	must(t, v.Close(t.Context()))
	return dir
}

func TestARepairThatWasKilledAfterItsLastMoveIsRepeated(t *testing.T) {
	dir := repairedLog(t, "2a 3a+", "3a")
	removeFiles(t, dir, "*.wal", "*.end")
	expectOutput(t, exitFailed, "with --yes", "wal", "repair", dir)
	expectOutput(t, exitOK, filepath.Join(dir, "old-1"), "wal", "repair", dir, "--yes")
	expectOutput(t, exitFailed, "salvage them", "recover", "--all", dir)
}

func TestAStoreThatHasLostItsLogOrItsEndFileIsRepaired(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for pattern, want := range map[string]string{"*.wal": "there is no log", "*.end": "is missing"} {
		dir := repairedLog(t, "2a 3a+", "3a")
		removeFiles(t, dir, pattern)
		expectOutput(t, exitFailed, want, "wal", "verify", dir)
		expectOutput(t, exitOK, filepath.Join(dir, "old-2"), "wal", "repair", dir, "--yes")
		expectOutput(t, exitOK, "not corrupted", "wal", "repair", dir)
	}
}

func removeFiles(t *testing.T, dir string, patterns ...string) {
	t.Helper()
	for _, pattern := range patterns {
		names, _ := filepath.Glob(filepath.Join(dir, pattern))
		for _, name := range names {
			must(t, os.Remove(name))
		}
	}
}

func TestARecoveryReportsEntriesWhoseGroupHasLostItsName(t *testing.T) {
	dir := makeStore(t)
	must(t, persist.Salvage(dir, func() {}, func(r *persist.RecordInfo) error {
		if r.Kind != "member" || r.Member.Group != "b" {
			return nil
		}
		f, err := os.OpenFile(filepath.Join(dir, r.File), os.O_WRONLY, 0)
		must(t, err)
		defer f.Close()
		_, err = f.WriteAt([]byte("bad byte"), r.Offset)
		return err
	}))
	mustCtl(t, "wal", "repair", dir, "--yes")
	timed(t, exitFailed, "of a group whose name is corrupted", "recover", "--all", dir)
}
