package resources

import (
	"os"
	"path/filepath"
	"runtime"
	"testing"
)

func TestStrayCharactersAnywhereInADirAreReported(t *testing.T) {
	if runtime.GOOS == "windows" {
		t.Skip("no name can end with a space")
	}
	t.Chdir(t.TempDir())
	for _, dir := range []string{"volume/data", "odd /data"} {
		if err := os.MkdirAll(filepath.Join(dir, "snapshots"), 0o700); err != nil {
			t.Fatal(err)
		}
	}
	for dir, isMistake := range map[string]bool{
		"volume/data":       false,
		"odd /data":         false,
		"volume/data2":      false,
		"volume/da ta":      false,
		"volume /other":     false,
		"volume/data\t":     true,
		"volume/data\u200b": true,
		"“volume/data”":     true,
		"`volume/data`":     true,
		"volume /data":      true,
		"volume\r/data/":    true,
		`"volume"/data`:     true,
		"odd/data":          true,
	} {
		if err := checkSpelling(dir); (err != nil) != isMistake {
			t.Errorf("%q: got %v, want an error: %v", dir, err, isMistake)
		}
	}
}
