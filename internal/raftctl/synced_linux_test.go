package raftctl

import (
	"os"
	"path/filepath"
	"testing"

	"example.com/raftactor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/harness/stracetest"
	"example.com/raftactor/internal/resources/groupfile"
	"example.com/raftactor/internal/resources/rescue"
	"example.com/raftactor/internal/resources/tombstone"
	"example.com/raftactor/persist"
)

func createFiles(t *testing.T, dir, text string, names ...string) {
	for _, name := range names {
		must(t, os.MkdirAll(filepath.Dir(filepath.Join(dir, name)), 0o700))
		must(t, os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600))
	}
}

var syncedChanges = map[string]struct {
	change func(t *testing.T, dir string)
	want   string
}{
	"join": {
		func(t *testing.T, dir string) {
			first := foundList(t, raftactor.Options{Address: freeAddress(t)})
			propose(t, first, "a")
			openList(t, raftactor.Options{
				Address: freeAddress(t), Join: first.PID().Address, Dir: dir,
			})
		},
		"write /list.member, fsync /list.member, fsync /",
	},
	"first-use": {
		func(t *testing.T, dir string) {
			foundList(t, raftactor.Options{Address: freeAddress(t), Dir: dir})
		},
		"write /LOCK, fsync /LOCK",
	},
	"erase": {
		func(t *testing.T, dir string) {
			createFiles(t, dir, "101\n", "list.member")
			must(t, groupfile.RemoveID(dir, "list"))
		},
		"unlinkat /list.member, fsync /",
	},
	"tombstone": {
		func(t *testing.T, dir string) {
			createFiles(t, dir, "", "raftactor-deleted/"+groupfile.Unique("list"))
			must(t, tombstone.Write(dir, "list", tombstone.List{{Group: 1}}))
		},
		"fsync /deleted, unlinkat /raftactor-deleted/" + groupfile.Unique("list") +
			", fsync /raftactor-deleted",
	},
	"end-of-repair": {
		func(t *testing.T, dir string) {
			createFiles(t, dir, "", persist.RepairedFile, "old-1/0000000000000001.wal")
			must(t, rescue.EndRepair(dir))
		},
		"fsync /old-1/rejoined, fsync /old-1, unlinkat /repaired, fsync /",
	},
	"clean": {
		func(t *testing.T, dir string) {
			createFiles(t, dir, "", persist.RepairedFile, "old-1/0000000000000001.wal")
			mustCtl(t, "wal", "clean", dir, "--force", "--yes")
		},
		"unlinkat /old-1, fsync /, unlinkat /repaired, fsync /",
	},
	"certs": {
		func(t *testing.T, dir string) { mustCtl(t, "certs", dir+"/new", "db1") },
		"mkdirat /new/authority, fsync /new, fsync /, fsync /new/authority/ca.key, " +
			"fsync /new/authority, fsync /new/ca.crt, fsync /new/db1.crt, fsync /new/db1.key, " +
			"fsync /new",
	},
	"backups-in-turn": {
		func(t *testing.T, dir string) {
			v := foundList(t, raftactor.Options{Address: freeAddress(t)})
			propose(t, v, "a")
			args := []string{
				"backup", "--all", "--keep=1", "--insecure", "--at", v.PID().Address, dir + "/new",
			}
			mustCtl(t, args...)
			made, err := filepath.Glob(dir + "/new/*")
			must(t, err)
			must(t, os.Rename(made[0], dir+"/new/2000-01-01T000000Z"))
			mustCtl(t, args...)
		},
		"mkdirat /new, fsync /, renameat /new/2000-01-01T000000Z, fsync /new",
	},
}

func TestFilesOutsideTheStoreAreSyncedWithTheirDirectories(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for name, c := range syncedChanges {
		t.Run(name, func(t *testing.T) { stracetest.Expect(t, c.change, c.want) })
	}
}
