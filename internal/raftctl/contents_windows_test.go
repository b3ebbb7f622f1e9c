package raftctl

import (
	"path/filepath"
	"testing"
)

func TestNoBackupGetsTheNameOfADevice(t *testing.T) {
	for _, b := range newContents([]surveyed{{name: "nul"}, {name: "aux.users"}}).Groups {
		if !filepath.IsLocal(b.File) {
			t.Errorf("%s: got the file %s", b.Group, b.File)
		}
	}
}
