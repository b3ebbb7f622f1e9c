package persist

import (
	"os"
	"path/filepath"
	"testing"
)

func TestOpenLeavesOtherFilesAlone(t *testing.T) {
	others := []string{
		"upload.tmp", "wheel.spare", "new-york.tmp", "db.wal", "cache.tmp/file",
		"snapshots/upload.tmp", "snapshots/app.snap",
	}
	for name, source := range map[string]string{
		"a new store": t.TempDir(), "a store": goldenDir,
		"a migration": "testdata/4b782e1/golden-v1",
	} {
		t.Run(name, func(t *testing.T) {
			dir, content := t.TempDir(), make([]byte, segmentBytesMin)
			must(t, os.CopyFS(dir, os.DirFS(source)))
			must(t, os.Mkdir(filepath.Join(dir, "lost+found"), 0))
			for _, name := range others {
				must(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700))
				must(t, os.WriteFile(filepath.Join(dir, name), content, 0o600))
			}
			must(t, mustOpen(t, dir, quiet()).Close())
			for _, name := range append(others, "lost+found") {
				if _, err := os.Stat(filepath.Join(dir, name)); err != nil {
					t.Error(err)
				}
			}
		})
	}
}
