//go:build unix

package raftctl

import (
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"
)

func TestASalvageInADirectoryOfRootGetsTheOwnerOfItsSource(t *testing.T) {
	const user, other = 65532, 65531
	t.Chdir(t.TempDir())
	must(t, os.WriteFile("backup", smallBackup(t), 0o600))
	for _, dir := range []string{"source", "volume", "other"} {
		must(t, os.Mkdir(dir, 0o700))
	}
	if err := os.Chown("source", user, user); err != nil {
		t.Skip("needs root:", err)
	}
	must(t, os.Chown("other", other, other))
	expectOutput(t, exitOK, "", "restore", "backup", "source")
	for into, want := range map[string]uint32{"new/data": user, "volume": user, "other/a": other} {
		expectOutput(t, exitOK, "", "recover", "source", "--all", "--yes", "--into", into)
		must(t, filepath.Walk(into, func(name string, info fs.FileInfo, err error) error {
			must(t, err)
			if got := info.Sys().(*syscall.Stat_t).Uid; got != want {
				t.Errorf("%s: got the owner %d, want %d", name, got, want)
			}
			return nil
		}))
	}
}
