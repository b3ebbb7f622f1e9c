package persist

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"

	"example.com/raftactor/persist/internal/format"
	"example.com/raftactor/persist/internal/snapshot"
	"example.com/raftactor/persist/internal/vfs"
)

// KeepCopy copies the files of a store to a new subdirectory, and returns its path. The copy can be
// opened like the store. The caller must have locked the directory. After an error, for example
// because the disk is full, there is no copy. Snapshots never change, so they are hard-linked if
// possible. [SpaceForCopy] returns the space that the other files need.
func KeepCopy(dir string) (copy string, err error) {
	return setAside(vfs.OS{}, filepath.Clean(dir), nil, false)
}

// RepairedFile is the name of a marker file in the directory of a repaired store. It keeps a member
// that has lost its data from bootstrapping its group again: the data may still exist on other
// members, or in the files that the repair has set aside.
const RepairedFile = "repaired"

// asidePrefix, followed by a number, names a subdirectory with files that were set aside.
const asidePrefix = "old-"

// setAside preserves the files of a store in a new subdirectory. It first copies all files except
// those in moved, and then moves the files in moved, in order. If copying fails, nothing has
// changed. For a repair, the [RepairedFile] is durable before any file is moved.
func setAside(fs vfs.FS, dir string, moved []string, isRepair bool) (aside string, err error) {
	files, err := storeFiles(fs, dir)
	if err != nil {
		return "", err
	}
	if err := makeSpaceForCopy(fs, dir, moved); err != nil {
		return "", err
	}
	names, err := fs.ReadDir(dir)
	if err != nil {
		return "", err
	}
	number := 1 // above all existing numbers, so that the order is chronological
	for _, name := range names {
		var taken int
		if _, err := fmt.Sscanf(name, asidePrefix+"%d", &taken); err == nil {
			number = max(number, taken+1)
		}
	}
	aside = filepath.Join(dir, fmt.Sprint(asidePrefix, number))
	copied := slices.DeleteFunc(files, func(name string) bool {
		return slices.Contains(moved, name)
	})
	err = copyFiles(fs, dir, aside, copied)
	if err == nil && isRepair && !slices.Contains(names, RepairedFile) {
		var marker vfs.File
		if marker, err = fs.Create(filepath.Join(dir, RepairedFile)); err == nil {
			err = errors.Join(marker.Sync(), marker.Close(), fs.SyncDir(dir))
		}
	}
	if err != nil {
		for _, name := range append(copied, snapshotsDir, ".") {
			_ = fs.Remove(filepath.Join(aside, name))
		}
		return "", fmt.Errorf("persist: copying the store to %s: %w", aside, err)
	}
	for _, name := range moved {
		from, to := filepath.Join(dir, name), filepath.Join(aside, name)
		err := fs.Rename(from, to)
		if err == nil {
			err = errors.Join(fs.SyncDir(filepath.Dir(to)), fs.SyncDir(filepath.Dir(from)))
		}
		if err != nil {
			return "", fmt.Errorf("persist: moving a file of the store: %w", err)
		}
	}
	return aside, nil
}

// storeFiles returns the names of a directory's end file, segments and snapshots, in order.
func storeFiles(fs vfs.FS, dir string) ([]string, error) {
	names, err := fs.ReadDir(dir)
	if err != nil {
		return nil, fmt.Errorf("persist: listing the store: %w", err)
	}
	hasSnapshots := slices.Contains(names, snapshotsDir)
	files := slices.DeleteFunc(names, func(name string) bool {
		_, isSegment := format.ParseSegmentName(name)
		return !isSegment && name != format.EndName
	})
	if !hasSnapshots {
		return files, nil
	}
	snapshots, err := fs.ReadDir(filepath.Join(dir, snapshotsDir))
	for _, name := range snapshots {
		if snapshot.IsComplete(name) {
			files = append(files, filepath.Join(snapshotsDir, name))
		}
	}
	return files, err
}

// copyFiles copies files durably. It links only snapshots, because segments are overwritten in
// place.
func copyFiles(fs vfs.FS, from, to string, names []string) error {
	err := fs.MkdirAll(filepath.Join(to, snapshotsDir))
	_, canLink := fs.(vfs.OS) // a simulated disk would not notice a link
	for _, name := range names {
		source, target := filepath.Join(from, name), filepath.Join(to, name)
		if err == nil && (!canLink || !isSnapshotFile(name) || os.Link(source, target) != nil) {
			err = copyFile(fs, source, target)
		}
	}
	if err != nil {
		return err
	}
	return errors.Join(fs.SyncDir(to), fs.SyncDir(filepath.Join(to, snapshotsDir)))
}

func copyFile(fs vfs.FS, from, to string) error {
	source, err := fs.Open(from)
	if err != nil {
		return err
	}
	defer source.Close()
	target, err := fs.Create(to)
	if err != nil {
		return err
	}
	size, err := source.Size()
	if err == nil {
		_, err = io.Copy(io.NewOffsetWriter(target, 0), io.NewSectionReader(source, 0, size))
	}
	return errors.Join(err, target.Sync(), target.Close())
}
