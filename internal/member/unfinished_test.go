package member

import (
	"path/filepath"
	"testing"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/stracetest"
)

func TestTheNoteOfADeletionIsSyncedWithItsDirectory(t *testing.T) {
	stracetest.Expect(t, func(_ *testing.T, dir string) {
		d := unfinishedDeletion{file: filepath.Join(dir, "note")}
		d.record(deletionNote{Index: 7, Remaining: 1})
		d.save(&raft.Status{})
	}, "write /note, fsync /note, fsync /")
}
