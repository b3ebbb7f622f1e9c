package synced

import (
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func TestAFileThatCannotBeSyncedIsWritten(t *testing.T) {
	pipe := filepath.Join(t.TempDir(), "pipe")
	must(t, syscall.Mkfifo(pipe, 0o600))
	reader, err := os.OpenFile(pipe, os.O_RDWR, 0)
	must(t, err)
	defer reader.Close()
	must(t, WriteFile(pipe, []byte("a"), 0o600))
	// This file system can sync neither a file nor a directory.
	const processName = "/proc/self/comm"
	name, err := os.ReadFile(processName)
	must(t, err)
	must(t, WriteFile(processName, name[:len(name)-1], 0o600))
}

func TestAWrittenFileKeepsItsLinkAndItsMode(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "a", "b")
	must(t, MkdirAll(dir, 0o700))
	file, link := filepath.Join(dir, "file"), filepath.Join(dir, "link")
	must(t, WriteFile(file, []byte("longer"), 0o600))
	must(t, os.Chmod(file, 0o640))
	must(t, os.Symlink(file, link))
	must(t, WriteFile(link, []byte("new"), 0o600))
	info, err := os.Stat(file)
	must(t, err)
	if text, _ := os.ReadFile(file); string(text) != "new" || info.Mode() != 0o640 {
		t.Errorf("got %q with mode %v, want the new text with the old mode", text, info.Mode())
	}
}
