package resources

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
)

// lockName is the file that a store of package persist keeps open. It identifies the directory.
const lockName = "LOCK"

// statLock returns the lock file in a directory, or nil.
func statLock(dir string) fs.FileInfo {
	info, _ := os.Stat(filepath.Join(dir, lockName))
	return info
}

// Dir returns the directory of a durable store, or "".
func (res *Set) Dir() string { return res.dir() }

// checkDir returns an error unless the path of a durable store still leads to its data. A tombstone
// that is written to a different directory would count toward a deletion, although the data could
// come back without it.
func (res *Set) checkDir() error {
	if os.SameFile(res.lock, statLock(res.dir())) {
		return nil
	}
	return fmt.Errorf("the store's directory %s was deleted, unmounted, moved or replaced: put it "+
		"back, and restart", res.dir())
}
