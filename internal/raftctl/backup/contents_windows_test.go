package backup

import (
	"path/filepath"
	"testing"

	"example.com/raftactor/internal/raftctl/dial"
)

func TestNoBackupGetsTheNameOfADevice(t *testing.T) {
	for _, b := range newContents([]dial.GroupStatus{{Name: "nul"}, {Name: "aux.users"}}).Groups {
		if !filepath.IsLocal(b.File) {
			t.Errorf("%s: got the file %s", b.Group, b.File)
		}
	}
}
