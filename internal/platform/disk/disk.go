// Package disk lets a simulation mount a slow, small or broken disk at a directory. The files
// themselves are real. Without a call of [Mount], the package has no effect.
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
	// Rename renames a file. A concurrent call of Space counts the file exactly once.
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

// mounts maps directories to their disks. It is global, because file paths are global, too.
var mounts sync.Map

// Mount mounts a disk at a directory. It applies to the stores that are opened in or below that
// directory from now on.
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

// IdleGate returns the [idle.Gate] of the simulated process whose disk contains a directory, or
// nil. The gate pauses periodic loops while the simulation skips time.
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
