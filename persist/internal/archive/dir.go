package archive

import (
	"cmp"
	"maps"
	"math"
	"path/filepath"
	"slices"
	"sort"
	"strings"
	"sync"
	"sync/atomic"

	"example.com/raftactor/internal/platform/locks"
	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/iobudget"
	"example.com/raftactor/persist/internal/vfs"
)

// Config contains what a directory needs from its store. One that is only measured and shrunk needs
// just FS, Store and Warn.
type Config struct {
	FS vfs.FS
	// Store is the store's directory.
	Store         string
	Reads, Writes *iobudget.Budget
	// Limits returns the budget that the archives share, and the most that the volume can spare for
	// all files.
	Limits func() (sharedBytes, volumeBytes int64)
	// Run calls f unless the store is closed, and keeps the store from closing meanwhile.
	Run  func(f func())
	Warn func(message string, args ...any)
}

// A Dir contains the archives of a store. It is safe for concurrent use.
type Dir struct {
	Config
	bytes atomic.Int64

	// mu guards the remaining fields, the members and their files. It is never held during I/O.
	mu      sync.Mutex
	members map[node.Incarnation]*member
	// aside has the files that raftctl wal set-aside has moved. They are deleted only for a volume
	// that is short of space, such as during a restore, but then first.
	aside member
	// shared is the sum of the members' sharedBytes.
	shared int64
}

type member struct {
	key   node.Incarnation
	files []*file // by index
	// ownBytes is the part of bytes that does not count towards the shared budget.
	bytes, ownBytes int64
	// shared is the part of bytes that does count: see [Dir.recount].
	shared int64
	// current is the archive that may write.
	current *Archive
	// writing is held during each change of a file, except for its deletion to free space.
	writing locks.Mutex
}

func (m *member) sharedBytes() int64 { return m.shared }

// Open lists the files, and changes nothing.
func Open(cfg Config) *Dir {
	d := &Dir{Config: cfg, members: map[node.Incarnation]*member{}}
	for _, f := range list(cfg.FS, cfg.Store) {
		m := d.memberOf(f.key)
		d.setOwnBytes(m, f.ownBytes)
		d.add(m, f)
	}
	d.aside.ownBytes = math.MaxInt64
	names, _ := cfg.FS.ReadDir(cfg.Store) // the store reports an error
	for _, name := range names {
		if strings.HasPrefix(name, "aside-") {
			for _, f := range list(cfg.FS, filepath.Join(cfg.Store, name)) {
				d.add(&d.aside, f)
			}
		}
	}
	return d
}

// Size returns the size with which all files count.
func (d *Dir) Size() int64 { return d.bytes.Load() }

// FreeableBytes returns the space that deleting all files would free.
func (d *Dir) FreeableBytes() (bytes int64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, m := range append(slices.Collect(maps.Values(d.members)), &d.aside) {
		for _, f := range m.files {
			bytes += f.size
		}
	}
	return bytes
}

// Keys returns the keys of the members that have an archive, in order.
func (d *Dir) Keys() []node.Incarnation {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Sorted(maps.Keys(d.members))
}

// OpenArchive returns the archive of a member, without the files after its snapshot.
func (d *Dir) OpenArchive(key node.Incarnation, snapshot node.Index, ownBytes int64) *Archive {
	d.mu.Lock()
	m := d.memberOf(key)
	a := &Archive{dir: d, member: m}
	m.current = a
	d.setOwnBytes(m, ownBytes)
	d.mu.Unlock()
	a.change(func() { d.deleteFrom(m, snapshot+1) })
	return a
}

// Delete deletes the files of a member.
func (d *Dir) Delete(key node.Incarnation) {
	d.OpenArchive(key, 0, 0)
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.members, key)
}

// Trim deletes the oldest files of the largest archives, until they are within the limits.
func (d *Dir) Trim(sharedMax, volumeMax int64) {
	d.shrink(func() bool { return d.Size() > volumeMax }, byBytes)
	d.shrink(func() bool { return d.shared > sharedMax }, (*member).sharedBytes)
}

// Free is like Trim, but frees the given space, or as much as it can.
func (d *Dir) Free(bytes int64) {
	for bytes > 0 {
		f := d.evict(func() bool { return true }, byBytes)
		if f == nil {
			return
		}
		bytes -= f.size
	}
}

// makeRoom reports whether the volume can spare more bytes, and deletes files if it then can.
func (d *Dir) makeRoom(bytes int64) bool {
	_, volumeMax := d.Limits()
	if bytes > volumeMax {
		return false
	}
	d.shrink(func() bool { return d.Size()+bytes > volumeMax }, byBytes)
	return d.Size()+bytes <= volumeMax
}

// byBytes orders the members for a volume that is short of space.
func byBytes(m *member) int64 {
	if m.key == 0 { // Dir.aside
		return math.MaxInt64
	}
	return m.bytes
}

func (d *Dir) shrink(isTooLarge func() bool, size func(*member) int64) {
	for d.evict(isTooLarge, size) != nil {
	}
}

// evict deletes the oldest file of the member with the largest size, and returns it. It returns nil
// unless isTooLarge, which it calls with mu held, and if that member's only file is being written.
func (d *Dir) evict(isTooLarge func() bool, size func(*member) int64) *file {
	d.mu.Lock()
	var oldest *file
	if isTooLarge() {
		if m := d.largest(size); len(m.files) > 0 && !m.files[0].isBusy {
			oldest = m.files[0]
			d.drop(m, 0, 1)
		}
	}
	d.mu.Unlock()
	if oldest != nil {
		d.remove(oldest)
	}
	return oldest
}

// deleteFrom deletes the files of a member that begin at an index or later. The caller holds the
// member's lock.
func (d *Dir) deleteFrom(m *member, index node.Index) {
	d.mu.Lock()
	k := sort.Search(len(m.files), func(k int) bool { return m.files[k].first >= index })
	doomed := slices.Clone(m.files[k:])
	d.drop(m, k, len(m.files))
	d.mu.Unlock()
	for _, f := range doomed {
		d.remove(f)
	}
}

func (d *Dir) remove(f *file) {
	if err := d.FS.Remove(f.path); err != nil && !vfs.IsGone(err) {
		d.Warn("cannot delete a file of the history", "file", f.path, "error", err)
	}
}

// The callers of the remaining methods hold mu.

// largest returns the member with files that has the largest size, or else a member without files.
func (d *Dir) largest(size func(*member) int64) *member {
	largest := &d.aside
	for _, m := range d.members {
		isLarger := cmp.Or(cmp.Compare(size(m), size(largest)), cmp.Compare(m.key, largest.key)) > 0
		if len(m.files) > 0 && (isLarger || len(largest.files) == 0) {
			largest = m
		}
	}
	return largest
}

func (d *Dir) memberOf(key node.Incarnation) *member {
	if d.members[key] == nil {
		d.members[key] = &member{key: key}
	}
	return d.members[key]
}

func (d *Dir) add(m *member, f *file) {
	m.files = append(m.files, f)
	d.grow(m, f.countedBytes())
}

// drop takes the files in a range out of a member's list.
func (d *Dir) drop(m *member, from, to int) {
	for _, f := range m.files[from:to] {
		f.isDeleted = true
		d.grow(m, -f.countedBytes())
	}
	m.files = slices.Delete(m.files, from, to)
	d.recount(m)
}

func (d *Dir) grow(m *member, bytes int64) {
	m.bytes += bytes
	d.bytes.Add(bytes)
	d.recount(m)
}

func (d *Dir) setOwnBytes(m *member, bytes int64) {
	m.ownBytes = bytes
	d.recount(m)
}

// recount updates a member's part of the shared budget. The oldest file of a member with own bytes
// does not count, so that the member still has them after that file is deleted.
func (d *Dir) recount(m *member) {
	shared := max(0, m.bytes-m.ownBytes)
	if m.ownBytes > 0 && len(m.files) > 0 {
		shared = max(0, shared-m.files[0].countedBytes())
	}
	d.shared, m.shared = d.shared+shared-m.shared, shared
}
