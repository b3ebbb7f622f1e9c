//go:build unix

package raftctl

import (
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
)

func TestFilesGetTheOwnerOfTheDirectory(t *testing.T) {
	const user = 65532
	t.Chdir(t.TempDir())
	must(t, os.WriteFile("backup", smallBackup(t), 0o600))
	must(t, os.Mkdir("volume", 0o700))
	if err := os.Chown("volume", user, user); err != nil {
		t.Skip("needs root:", err)
	}
	for _, command := range []string{
		"restore backup volume/a/data/",
		"recover volume/a/data --group a --yes --force",
		"recover volume/a/data --group a --yes --into volume/new",
	} {
		expectOutput(t, exitOK, "", strings.Fields(command)...)
		must(t, filepath.Walk("volume", func(name string, info fs.FileInfo, err error) error {
			must(t, err)
			if got := info.Sys().(*syscall.Stat_t); got.Uid != user || got.Gid != user {
				t.Errorf("%s: %s belongs to %d:%d, want %d", command, name, got.Uid, got.Gid, user)
			}
			return nil
		}))
	}
}
