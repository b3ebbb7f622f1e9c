package persist

import (
	"fmt"
	"path/filepath"
	"slices"
	"syscall"

	"example.com/raftactor/persist/internal/vfs"
)

// A CopySpace is the space that [KeepCopy] or [Repair] needs on the volume of a store.
type CopySpace struct {
	// NeededBytes is the size of the copies of the log, plus a little space to open the store
	// afterwards. Snapshots need none, unless the file system has no hard links.
	NeededBytes int64
	// FreeBytes includes the spare segments and the histories of the store, which are deleted to
	// make space for the copy. It is negative if it is unknown.
	FreeBytes int64
}

// Check returns an error if the volume is known to lack the space. The error matches
// [syscall.ENOSPC].
func (c CopySpace) Check() error {
	if c.FreeBytes < 0 || c.NeededBytes <= c.FreeBytes {
		return nil
	}
	return fmt.Errorf("persist: keeping a copy of the log: %w: enlarge the volume by %d MiB",
		syscall.ENOSPC, (c.NeededBytes-c.FreeBytes+1<<20-1)>>20)
}

// SpaceForCopy returns the space that [KeepCopy] needs.
func SpaceForCopy(dir string) (CopySpace, error) {
	return spaceForCopy(vfs.OS{}, filepath.Clean(dir), nil)
}

// spaceForCopy returns the space for copies of all files of a store, except those in moved.
func spaceForCopy(fs vfs.FS, dir string, moved []string) (CopySpace, error) {
	files, err := storeFiles(fs, dir)
	if err != nil {
		return CopySpace{}, err
	}
	space := CopySpace{NeededBytes: smallSegmentBytes, FreeBytes: -1}
	for _, name := range files {
		if !slices.Contains(moved, name) && !isSnapshotFile(name) {
			space.NeededBytes += fileBytes(fs, filepath.Join(dir, name))
		}
	}
	volume, ok := fs.(vfs.Volume)
	if !ok {
		return space, nil
	}
	if measured, _ := volume.Space(dir); measured.TotalBytes > 0 { // zero means unknown
		space.FreeBytes = min(measured.FreeBytes, freeBytesMax) + closedHistories(fs,
			dir).FreeableBytes()
		for _, path := range disposableFiles(fs, dir) {
			space.FreeBytes += fileBytes(fs, path)
		}
	}
	return space, nil
}

// makeSpaceForCopy deletes the spares of a locked store, and as much of its histories as the copy
// needs, unless the copy would not fit anyway.
func makeSpaceForCopy(fs vfs.FS, dir string, moved []string) error {
	space, err := spaceForCopy(fs, dir, moved)
	if err != nil || space.FreeBytes < 0 {
		return err
	}
	if err := space.Check(); err != nil {
		return err
	}
	for _, path := range disposableFiles(fs, dir) {
		_ = fs.Remove(path) // the copy may fit all the same
	}
	histories := closedHistories(fs, dir)
	histories.Free(space.NeededBytes - (space.FreeBytes - histories.FreeableBytes()))
	return nil
}

// disposableFiles returns the paths of the files whose content does not matter.
func disposableFiles(fs vfs.FS, dir string) (paths []string) {
	names, _ := fs.ReadDir(dir) // storeFiles reports an error
	for _, name := range names {
		if isDisposableName(name) {
			paths = append(paths, filepath.Join(dir, name))
		}
	}
	return paths
}

func isSnapshotFile(name string) bool { return filepath.Dir(name) == snapshotsDir }
