package rescue

import (
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/fstest"

	"example.com/raftactor/node"
)

func TestAPathIsNoPattern(t *testing.T) {
	dir := filepath.Join(t.TempDir(), "data[1]")
	want := []string{filepath.Join(dir, "old-1")}
	if err := os.MkdirAll(want[0], 0o700); err != nil {
		t.Fatal(err)
	}
	if got := Copies(dir); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestOnlyTheFilesOfAnUnfinishedStoreLeaveRoomForAStore(t *testing.T) {
	for name, c := range map[string]struct {
		files   fstest.MapFS
		hasRoom bool
	}{
		"unfinished spare":    {fstest.MapFS{"new-0.tmp": {}}, true},
		"spare":               {fstest.MapFS{"new-0.spare": {}}, true},
		"empty end file":      {fstest.MapFS{"0000000000000000.end": {}}, true},
		"no snapshots":        {fstest.MapFS{"snapshots": {Mode: fs.ModeDir}}, true},
		"file among them":     {fstest.MapFS{"snapshots/notes": {}}, false},
		"file of that name":   {fstest.MapFS{"snapshots": {}}, false},
		"file of the program": {fstest.MapFS{"new-0.tmp": {}, "notes.tmp": {}}, false},
	} {
		dir := t.TempDir()
		if err := os.CopyFS(dir, c.files); err != nil {
			t.Fatal(err)
		}
		if err := CheckRoomFor(dir, "a"); (err == nil) != c.hasRoom {
			t.Errorf("%s: got %v, want room: %t", name, err, c.hasRoom)
		}
	}
}

func TestTheEndFileOfALostLogLeavesNoRoomForAStore(t *testing.T) {
	dir := t.TempDir()
	if err := CreateMember(dir, "a", 1, func(node.Storage) error { return nil }); err != nil {
		t.Fatal(err)
	}
	segments, _ := filepath.Glob(filepath.Join(Escape(dir), "*.wal"))
	for _, segment := range segments {
		if err := os.Remove(segment); err != nil {
			t.Fatal(err)
		}
	}
	if err := CheckRoomFor(dir, "a"); err == nil {
		t.Error("got room, want an error")
	}
}
