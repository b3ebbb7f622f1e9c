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
