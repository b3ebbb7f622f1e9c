//go:build unix

package rescue

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
)

// KeepOwner calls change, which modifies a directory. If the process runs as root, KeepOwner then
// gives the new files to the directory's owner, even after an error. Otherwise the member could not
// open them. A new directory gets the owner of its parent.
func KeepOwner(dir string, change func() error) error {
	return giveNewFiles(dir, ownerOf(nearestExisting(dir), dir), change)
}

// inheritOwner calls create, which creates a store in dir from the data in source. If [KeepOwner]
// would leave that store to root, as on a new volume, it goes to the owner of source instead.
func inheritOwner(dir, source string, create func() error) error {
	owner := ownerOf(source, source)
	hasOwner := HasStore(dir) || ownerOf(nearestExisting(dir), dir) != nil
	if os.Geteuid() != 0 || owner == nil || hasOwner {
		return create()
	}
	if err := giveNewFiles(dir, owner, create); err != nil {
		return err
	}
	return os.Chown(dir, int(owner.Uid), int(owner.Gid)) // it may have existed, without data
}

// giveNewFiles is [KeepOwner] for a given owner, which may be nil.
func giveNewFiles(dir string, owner *syscall.Stat_t, change func() error) error {
	if os.Geteuid() != 0 || owner == nil {
		return change()
	}
	base := nearestExisting(dir)
	root, err := os.OpenRoot(base) // does not follow links out of base
	if err != nil {
		return change() // change reports the cause
	}
	defer root.Close()
	top, _ := filepath.Rel(base, dir) // base is a prefix
	for filepath.Dir(top) != "." {
		top = filepath.Dir(top)
	}
	before := filesOfRoot(root, top)
	err = change()
	for name := range filesOfRoot(root, top) {
		if before[name] {
			continue
		}
		if failed := root.Lchown(name, int(owner.Uid), int(owner.Gid)); failed != nil {
			return errors.Join(err, fmt.Errorf("giving the new files in %s to user %d: %w", dir,
				owner.Uid, failed))
		}
	}
	return err
}

// ownerOf returns the owner of base. If that is root, as on many volumes, it returns the owner of
// the segments in dir. It returns nil if root owns those, too.
func ownerOf(base, dir string) *syscall.Stat_t {
	segments, _ := filepath.Glob(filepath.Join(Escape(dir), "*.wal")) // the pattern is valid
	for _, name := range append([]string{base}, segments...) {
		var owner syscall.Stat_t
		if syscall.Stat(name, &owner) == nil && owner.Uid != 0 {
			return &owner
		}
	}
	return nil
}

// filesOfRoot returns the files and directories from top down that the user root owns.
func filesOfRoot(root *os.Root, top string) map[string]bool {
	names := map[string]bool{}
	_ = fs.WalkDir(root.FS(), top, func(name string, _ fs.DirEntry, _ error) error {
		if info, err := root.Lstat(name); err == nil && info.Sys().(*syscall.Stat_t).Uid == 0 {
			names[name] = true
		}
		return nil
	})
	return names
}

// inodeOf returns the inode number of a file, or zero.
func inodeOf(name string) uint64 {
	var info syscall.Stat_t
	_ = syscall.Stat(name, &info)
	return info.Ino
}
