package rescue

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"

	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/platform/osfile"
	"example.com/raftactor/persist"
)

// A directory cannot be renamed if it is a mount point, and a container may have no shell. So
// raftctl empties a directory by moving its files into a new subdirectory. That subdirectory is not
// named "old-N" like the [Copies] of a repair, because the next store would then treat the groups
// in it as its own.
const (
	asidePrefix = "aside-"
	// movingDir holds the files until all are moved, so that they stay together if the command is
	// interrupted and repeated.
	movingDir = "aside-unfinished"
)

var (
	asideName = regexp.MustCompile(`^` + asidePrefix + `(\d+)$`)
	copyName  = regexp.MustCompile(`^old-\d+$`)
)

// Contents returns the names in a directory, except those that do not count as data: the lock file,
// the directories of the volume itself, and the directories that [SetAside] has created.
func Contents(dir string) (names []string, err error) {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		name := e.Name()
		isOfVolume := e.IsDir() && (name == "lost+found" || name[0] == '.')
		isAside := e.IsDir() && asideName.MatchString(name)
		if !isOfVolume && !isAside && name != "LOCK" { // an interrupted command may leave LOCK
			names = append(names, name)
		}
	}
	return names, err
}

// IsOfStore reports whether a directory contains a store, or is known to have contained one.
func IsOfStore(dir string) bool {
	return HasStore(dir) || hasFile(dir, "LOCK") || hasFile(dir, persist.RepairedFile)
}

// SetAside moves the [Contents] of a directory into a new subdirectory, and returns its path. It
// fails if a process uses the directory. After an interruption, another call completes the work.
func SetAside(dir string) (aside string, err error) {
	lock, err := persist.Lock(dir)
	if err != nil {
		return "", err
	}
	defer func() { err = errors.Join(err, lock.Close()) }()
	moving := filepath.Join(dir, movingDir)
	if err := os.MkdirAll(moving, 0o700); err != nil {
		return "", err
	}
	names, err := Contents(dir)
	for _, name := range names {
		switch path := filepath.Join(dir, name); {
		case err != nil, name == movingDir:
		case hooks.IsScratchName(name): // a crash has left it, and the next store needs its space
			err = os.Remove(path)
		default:
			err = moveInto(moving, path)
		}
	}
	if err = errors.Join(err, osfile.SyncDir(moving)); err != nil {
		return "", err
	}
	aside = filepath.Join(dir, fmt.Sprint(asidePrefix, lastAside(dir)+1))
	if err := osfile.Rename(moving, aside); err != nil {
		return "", err
	}
	return aside, osfile.SyncDir(dir)
}

// moveInto moves path into dir. It never replaces a file, because a process may have created a new
// store since an interrupted call.
func moveInto(dir, path string) error {
	target := filepath.Join(dir, filepath.Base(path))
	if _, err := os.Lstat(target); err == nil {
		return fmt.Errorf("%s is left from an interrupted command: move it elsewhere", dir)
	}
	return osfile.Rename(path, target)
}

// lastAside returns the highest number among the subdirectories that SetAside has created, or zero.
func lastAside(dir string) (last int) {
	entries, _ := os.ReadDir(dir) // the caller has read it before
	for _, e := range entries {
		if match := asideName.FindStringSubmatch(e.Name()); match != nil {
			number, _ := strconv.Atoi(match[1])
			last = max(last, number)
		}
	}
	return last
}

// Leftovers returns the subdirectories in which recoveries, repairs and [SetAside] have kept
// earlier files of the store. It omits subdirectories that an operator has renamed.
func Leftovers(dir string) (paths []string, err error) {
	entries, err := os.ReadDir(dir)
	entries = slices.DeleteFunc(entries, func(e os.DirEntry) bool {
		return !e.IsDir() || !copyName.MatchString(e.Name()) && !asideName.MatchString(e.Name())
	})
	for _, e := range entries {
		paths = append(paths, filepath.Join(dir, e.Name()))
	}
	return paths, err
}
