// Package disk lets a simulation put a slow, small or broken disk below a directory. The files are
// real ones. Without a call of [Mount], the package has no effect.
package disk

import (
	"path/filepath"
	"sync"

	"example.com/raftactor/internal/platform/idle"
)

// A Disk decides how long the operations of a store take, and whether they fail. It is safe for
// concurrent use.
type Disk interface {
	// Change is called before a file is created, written, renamed or removed, with the number of
	// bytes by which the file grows. After an error, the change is not made.
	Change(growthBytes int64) error
	// Rename renames a file, so that Space counts it exactly once meanwhile.
	Rename(oldPath, newPath string) error
	// Sync replaces the sync of a file or a directory.
	Sync() error
	// Space returns the size of the disk and its free part.
	Space() (totalBytes, freeBytes int64)
}

// A ProcessDisk is the [Disk] of a simulated process.
type ProcessDisk interface {
	Disk
	// IdleGate and Cache may return nil.
	IdleGate() *idle.Gate
	Cache() Cache
	// BeginSnapshot may delay the start of a snapshot.
	BeginSnapshot()
}

// mounts has the disks by directory. It is global, because file paths are global, too.
var mounts sync.Map

// Mount puts a disk below a directory, for the stores that are opened in or under it from now on.
func Mount(dir string, d Disk) { mounts.Store(filepath.Clean(dir), d) }

// Unmount undoes Mount.
func Unmount(dir string) { mounts.Delete(filepath.Clean(dir)) }

// Below returns the disk that is mounted at a directory or at one of its parents, or nil.
func Below(dir string) Disk {
	for dir = filepath.Clean(dir); dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if d, ok := mounts.Load(dir); ok {
			return d.(Disk)
		}
	}
	return nil
}

// IdleGate returns the gate of the simulated process whose disk has a directory, or nil.
func IdleGate(dir string) *idle.Gate {
	if d, ok := Below(dir).(ProcessDisk); ok {
		return d.IdleGate()
	}
	return nil
}

// BeginSnapshot lets the disk of a simulation delay a snapshot in a directory.
func BeginSnapshot(dir string) {
	if d, ok := Below(dir).(ProcessDisk); ok {
		d.BeginSnapshot()
	}
}
