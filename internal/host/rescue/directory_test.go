package rescue

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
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

func TestOnlyTheSparesOfAnInterruptedCommandLeaveRoomForAStore(t *testing.T) {
	for name, want := range map[string]bool{
		"new-0.tmp": true, "new-0.spare": true, "notes.tmp": false, "new-0.tmp.txt": false,
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, name), nil, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := CheckRoomFor(dir, "a"); (err == nil) != want {
			t.Errorf("%s: got %v, want room: %t", name, err, want)
		}
	}
}
