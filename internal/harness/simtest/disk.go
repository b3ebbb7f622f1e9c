package simtest

import (
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"example.com/raftactor/internal/harness/cachetest"
	"example.com/raftactor/internal/platform/disk"
	"example.com/raftactor/internal/platform/idle"
	"example.com/raftactor/internal/platform/osfile"
)

// Forever is the time of a sync on a disk that hangs.
const Forever time.Duration = math.MaxInt64

// diskBytes is the size of a disk that no test has limited.
const diskBytes = 1 << 40

// A Disk is that of a [Process]. At first it is large, and its syncs take no time. It is safe for
// concurrent use.
type Disk struct {
	dir       string
	syncCount atomic.Int64
	cache     atomic.Pointer[cachetest.Cache] // or nil
	// snapshotDelay is a time.Duration.
	snapshotDelay atomic.Int64

	mu sync.Mutex
	// Guarded by mu.

	syncTime time.Duration
	// limitBytes is the room for the files in dir, or zero.
	limitBytes int64
	// changed is closed and replaced when syncTime changes.
	changed chan struct{}
}

func newDisk(dir string) *Disk { return &Disk{dir: dir, changed: make(chan struct{})} }

// EnableCache prepares the disk for [Process.LosePower]. Call it before the store opens.
func (d *Disk) EnableCache() { d.cache.Store(new(cachetest.Cache)) }

// SetSyncTime sets the time of each sync, also of those that have begun.
func (d *Disk) SetSyncTime(syncTime time.Duration) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.syncTime = syncTime
	close(d.changed)
	d.changed = make(chan struct{})
}

// SetSnapshotDelay sets the time between the capture of a state and the writing of its snapshot.
func (d *Disk) SetSnapshotDelay(delay time.Duration) { d.snapshotDelay.Store(int64(delay)) }

// Fill leaves room for this many more bytes.
func (d *Disk) Fill(freeBytes int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.limitBytes = max(1, d.usedBytes()+freeBytes)
}

// SetSize gives the disk a size, as a volume has one. Set it before the store opens, or enlarge it.
func (d *Disk) SetSize(bytes int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.limitBytes = bytes
}

// Heal makes the disk fast and large again.
func (d *Disk) Heal() {
	d.SetSyncTime(0)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.limitBytes = 0
}

func (d *Disk) usedBytes() (used int64) {
	_ = filepath.WalkDir(d.dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return nil // a file may vanish meanwhile
		}
		// On Windows, the entry may have an old size while the file is open.
		if info, err := os.Lstat(path); err == nil {
			used += info.Size()
		}
		return nil
	})
	return used
}

// A mount is a disk as one run of a process sees it.
type mount struct {
	disk *Disk
	// killed is closed when that run is killed.
	killed <-chan struct{}
	idle   *idle.Gate
}

var _ disk.ProcessDisk = mount{}

func (m mount) IdleGate() *idle.Gate { return m.idle }

func (m mount) BeginSnapshot() { time.Sleep(time.Duration(m.disk.snapshotDelay.Load())) }

func (m mount) Cache() disk.Cache {
	if cache := m.disk.cache.Load(); cache != nil {
		return cache
	}
	return nil
}

func (m mount) Change(growthBytes int64) error {
	if isClosed(m.killed) {
		return syscall.EIO
	}
	if growthBytes == 0 {
		return nil
	}
	if _, free := m.Space(); growthBytes > free {
		return syscall.ENOSPC
	}
	return nil
}

func (m mount) Rename(oldPath, newPath string) error {
	m.disk.mu.Lock()
	defer m.disk.mu.Unlock()
	return osfile.Rename(oldPath, newPath)
}

func (m mount) Sync() error {
	m.idle.Open()
	m.disk.syncCount.Add(1)
	for start := time.Now(); !isClosed(m.killed); {
		m.disk.mu.Lock()
		left, changed := m.disk.syncTime-time.Since(start), m.disk.changed
		m.disk.mu.Unlock()
		if left <= 0 {
			return nil
		}
		select {
		case <-time.After(min(left, durationMax)):
		case <-changed:
		case <-m.killed:
		}
	}
	return syscall.EIO
}

func (m mount) Space() (totalBytes, freeBytes int64) {
	d := m.disk
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.limitBytes == 0 {
		return diskBytes, diskBytes
	}
	return d.limitBytes, max(0, d.limitBytes-d.usedBytes())
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
