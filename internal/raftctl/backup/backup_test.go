package backup

import (
	"context"
	"io"
	"os"
	"path/filepath"
	"testing"
)

func TestIncompleteBackupNeverHasItsName(t *testing.T) {
	dir := t.TempDir()
	name := filepath.Join(dir, "backup")
	err := createFile(t.Context(), name, func(context.Context, io.Writer) error {
		if _, err := os.Stat(name); err == nil {
			t.Error("a kill would leave an incomplete backup under its name")
		}
		return context.Canceled
	})
	if files, _ := os.ReadDir(dir); err == nil || len(files) > 0 {
		t.Errorf("got %v and %v, want an error and no files", err, files)
	}
}
