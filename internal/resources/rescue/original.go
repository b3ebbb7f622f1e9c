package rescue

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"example.com/raftactor/internal/platform/synced"
)

// A recovery must not take the directory of a member whose group still works, but a drill may
// recover a copy of that directory. Both contain the same data. To distinguish them, a member
// writes the inode number of the store's lock file into that file. A copy of the file has a
// different inode number.

const inodePrefix = "inode "

// MarkOriginal records that a process uses the store in a directory.
func MarkOriginal(dir string) {
	lock := filepath.Join(dir, "LOCK")
	if text, err := os.ReadFile(lock); err == nil && string(text) != markOf(lock) {
		_ = synced.WriteFile(lock, []byte(markOf(lock)), 0o600) // unmarked means not a copy
	}
}

// IsCopy reports whether a directory is known to be a copy that no process has used.
func IsCopy(dir string) bool {
	lock := filepath.Join(dir, "LOCK")
	text, _ := os.ReadFile(lock)
	return strings.HasPrefix(string(text), inodePrefix) && string(text) != markOf(lock)
}

func markOf(lock string) string { return fmt.Sprint(inodePrefix, inodeOf(lock), "\n") }
