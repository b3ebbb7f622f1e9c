package raftctl

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"example.com/raftactor"
)

// compressedItems are those of the group "list" in compressed.zip. The snapshot and the backup have
// the first two, which fill more than one block, and the log has the third.
var compressedItems = []string{strings.Repeat("first ", 50_000), "second", "third"}

func onlySnapshot(t *testing.T, dir string) string {
	t.Helper()
	files, err := filepath.Glob(filepath.Join(dir, "snapshots", "*.snap"))
	if err != nil || len(files) != 1 {
		t.Fatalf("got the snapshots %v, %v, want one", files, err)
	}
	return files[0]
}

// expectCompressed checks a snapshot or a backup of compressedItems.
func expectCompressed(t *testing.T, name string) {
	t.Helper()
	file, err := os.ReadFile(name)
	must(t, err)
	if version := file[8]; version != 2 || len(file) > 2000 {
		t.Errorf("got %d bytes of version %d in %s, want few of version 2", len(file), version, name)
	}
}

func TestTheGoldenCompressedGroupOpensWhole(t *testing.T) {
	for _, compress := range []bool{false, true} {
		simulateAs(t, fmt.Sprint(compress), func(t *testing.T) {
			archive, restored := unpackGolden(t, "compressed.zip", "."), t.TempDir()
			store, backup := filepath.Join(archive, "store"), filepath.Join(archive, "backup")
			expectCompressed(t, onlySnapshot(t, store))
			expectCompressed(t, backup)
			expectOutput(t, exitOK, "sound", "wal", "verify", store)
			expectOutput(t, exitOK, "intact", "verify", backup)
			expectOutput(t, exitOK, "as of index", "restore", backup, restored)
			expectCompressed(t, onlySnapshot(t, restored))
			for dir, want := range map[string][]string{
				store: compressedItems, restored: compressedItems[:2],
			} {
				o := raftactor.Options{Dir: dir, Address: freeAddress(t), Compress: compress}
				v := openList(t, o)
				expectList(t, v, want...)
				must(t, v.Close(t.Context())) // restored data does not start beside its group
			}
		})
	}
}

func TestSalvageContinuesACompressedSnapshot(t *testing.T) {
	simulate(t, func(t *testing.T) {
		dir, into := unpackGolden(t, "compressed.zip", "store"), t.TempDir()
		v := openList(t, raftactor.Options{Dir: dir, Address: freeAddress(t)})
		propose(t, v, "fourth", "fifth")
		must(t, v.Close(t.Context()))
		damageEntry(t, dir, "fourth")
		expectOutput(t, exitOK, "are LOST", "recover", dir, "-group", "list", "-into", into, "-yes")
		expectCompressed(t, onlySnapshot(t, into))
		v = openList(t, raftactor.Options{Dir: into, Address: freeAddress(t)})
		expectList(t, v, compressedItems...)
	})
}

func TestVerifyFindsDamageInCompressedFiles(t *testing.T) {
	archive := unpackGolden(t, "compressed.zip", ".")
	store, backup := filepath.Join(archive, "store"), filepath.Join(archive, "backup")
	for _, name := range []string{onlySnapshot(t, store), backup} {
		file, err := os.ReadFile(name)
		must(t, err)
		file[len(file)-60] ^= 1
		must(t, os.WriteFile(name, file, 0o600))
	}
	expectOutput(t, exitFailed, "checksum of chunk 0", "wal", "verify", store)
	expectOutput(t, exitFailed, "checksum of chunk 0", "verify", backup)
}

func TestABackupIsCompressedIfItsMemberHasTheOption(t *testing.T) {
	simulate(t, func(t *testing.T) {
		o := raftactor.Options{Address: freeAddress(t), Compress: true}
		propose(t, foundList(t, o), compressedItems...)
		all := filepath.Join(t.TempDir(), "all")
		expectOutput(t, exitOK, "", "backup", "--all", all, "--at", o.Address, "--insecure")
		expectCompressed(t, filepath.Join(all, "list.backup"))
		expectOutput(t, exitOK, "intact", "verify", all)
	})
}

func TestCommandsReportWhetherAFileIsCompressed(t *testing.T) {
	for _, compress := range []bool{false, true} {
		simulateAs(t, fmt.Sprint(compress), func(t *testing.T) {
			o := raftactor.Options{Dir: t.TempDir(), Address: freeAddress(t), Compress: compress}
			v := foundList(t, o)
			propose(t, v, compressedItems...)
			must(t, v.Snapshot(t.Context()))
			all := filepath.Join(t.TempDir(), "all")
			expectOutput(t, exitOK, "", "backup", "--all", all, "--at", o.Address, "--insecure")
			for want, args := range map[string][]string{
				" member=list/1 compressed\n":  {"wal", "ls", o.Dir},
				" 1 snapshot (1 compressed)\n": {"wal", "verify", o.Dir},
				" It is compressed.\n":         {"verify", filepath.Join(all, "list.backup")},
				" Compressed: 1 of 1.\n":       {"verify", all},
			} {
				if out := timed(t, exitOK, "", args...); strings.Contains(out, want) != compress {
					t.Errorf("%v: got\n%swant %q: %t", args, out, want, compress)
				}
			}
		})
	}
}
