package snapshot

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"path/filepath"
	"regexp"
	"strings"

	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/format"
	"example.com/raftactor/persist/internal/iobudget"
	"example.com/raftactor/persist/internal/vfs"
)

// Suffixes of the file names of a complete snapshot, and of a snapshot that is being written.
const (
	Suffix          = ".snap"
	TemporarySuffix = ".tmp"
)

// Dir is the directory with the snapshots of all members. It is safe for concurrent use. The handle
// of a snapshot is the name of its file, a string.
type Dir struct {
	fs      vfs.FS
	dir     string
	storeID uint64
	// onFailure is called when a sync of the directory fails, which may affect any snapshot. Other
	// failures affect one snapshot. It may be nil.
	onFailure func(error)
	// MakeRoom frees space on a full disk, and reports whether it did. It may be nil.
	MakeRoom func() bool
	// TakeRoom reports whether the given number of bytes may be written. It may be nil.
	TakeRoom func(bytes int64) bool
	// RemoveUnused is called for a removed snapshot when its last reader closes. It must call
	// Remove again, which the default does at once.
	RemoveUnused func(handle string)
	// Random returns random numbers for salts and names.
	Random func() uint64
	// Reads is the I/O budget for reading complete snapshots. The store also uses it for reads of
	// the log.
	Reads *iobudget.Budget
	// Writes is the I/O budget for syncing and verifying new snapshots. The store also uses it for
	// the syncs of its scratch files.
	Writes *iobudget.Budget
	// copies bounds the concurrent writes into the page cache. Each write occupies a thread in the
	// kernel, and a hundred of them would leave little CPU time for the members.
	copies *iobudget.Budget
	// syncBytes is iobudget.BytesMax, or less in a test.
	syncBytes int64
	users     users
}

// Owner identifies the member of a snapshot. Key is its first incarnation.
type Owner struct {
	Key   node.Incarnation
	Group string
	ID    node.ID
}

// NewDir returns the directory of a store, which need not exist yet.
func NewDir(fs vfs.FS, dir string, storeID uint64, onFailure func(error)) *Dir {
	d := &Dir{
		fs: fs, dir: dir, storeID: storeID, onFailure: onFailure, Random: rand.Uint64,
		syncBytes: iobudget.BytesMax, Writes: iobudget.New(), Reads: iobudget.New(),
		copies: iobudget.New(),
	}
	d.RemoveUnused = func(handle string) { _ = d.Remove(handle) } // the next start repeats it
	return d
}

// Init makes the directory, durably. It does nothing if there is one.
func (d *Dir) Init() error {
	if err := d.fs.MkdirAll(d.dir); err != nil {
		return fmt.Errorf("persist: making the directory of snapshots %s: %w", d.dir, err)
	}
	return nil
}

// Check checks that a snapshot can be opened, and if all is set, that its state is undamaged. A
// missing file counts as damage here.
func (d *Dir) Check(owner Owner, meta node.SnapshotMeta, all bool) error {
	r, err := d.Open(owner, meta)
	if errors.Is(err, fs.ErrNotExist) {
		name, _ := meta.Handle.(string)
		err = damaged(0, "the file of the snapshot at %d is missing", meta.Index)
		return d.describe(name, owner, err)
	}
	if err != nil {
		return err
	}
	defer r.Close()
	if all {
		return r.(keptReader).verify()
	}
	return nil
}

// Open opens a complete snapshot. It stays readable after [Dir.Remove].
func (d *Dir) Open(owner Owner, meta node.SnapshotMeta) (node.SnapshotReader, error) {
	name, _ := meta.Handle.(string)
	if !IsHandle(name) {
		return nil, fmt.Errorf("persist: opening the snapshot at %d: invalid handle %v", meta.Index,
			meta.Handle)
	}
	file, err := d.keep(name)
	if err != nil {
		return nil, fmt.Errorf("persist: opening a snapshot: %w", err)
	}
	r, err := newReader(file)
	if err == nil {
		want := r.header
		want.StoreID, want.Owner, want.Meta = d.storeID, owner, meta
		if !bytes.Equal(r.header.append(nil), want.append(nil)) {
			err = damaged(0, "it is another snapshot: the header is %+v, want %+v", r.header, want)
		}
	}
	if err != nil {
		file.Close()
		return nil, d.describe(name, owner, err)
	}
	r.describe = func(err error) error { return d.describe(name, owner, err) }
	return keptReader{r, file}, nil
}

// IsCompressed reports whether a file is a complete snapshot with a compressed state.
func (d *Dir) IsCompressed(name string) bool {
	if !IsComplete(name) { // an unrelated file may be a pipe, and block
		return false
	}
	file, err := d.fs.Open(filepath.Join(d.dir, name))
	if err != nil {
		return false
	}
	defer file.Close()
	r, err := newReader(file)
	return err == nil && r.header.IsCompressed
}

// describe adds the name of the file to an error, and the owner to damage.
func (d *Dir) describe(name string, owner Owner, err error) error {
	damage := (*format.DamageError)(nil)
	if !errors.As(err, &damage) {
		return fmt.Errorf("persist: snapshot %s: %w", filepath.Join(d.dir, name), err)
	}
	damage.Dir, damage.File = filepath.Dir(d.dir), filepath.Join(filepath.Base(d.dir), name)
	damage.Members = []format.Member{{Group: owner.Group, ID: owner.ID}}
	return damage
}

// Remove deletes a snapshot, if it exists. If the snapshot has readers, the file stays until they
// are closed. The deletion may not be durable, but the store repeats it when it is next opened.
// Remove may wait for the disk.
func (d *Dir) Remove(handle string) error {
	if !IsHandle(handle) {
		return fmt.Errorf("persist: removing a snapshot: invalid handle %q", handle)
	}
	if d.users.update(handle, func(u *usage) { u.isRemoved = true }).readers > 0 {
		return nil
	}
	defer d.users.update(handle, func(u *usage) { u.isRemoved = false })
	return d.remove(handle)
}

func (d *Dir) remove(name string) error {
	err := d.fs.Remove(filepath.Join(d.dir, name))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("persist: removing a snapshot: %w", err)
	}
	return nil
}

// RemoveOrphans deletes the snapshots that are incomplete or not in keep. No snapshot may be
// written meanwhile. Files with other names stay.
func (d *Dir) RemoveOrphans(keep map[string]bool) error {
	names, err := d.List()
	for _, name := range names {
		if err == nil && IsOwnName(name) && !keep[name] {
			err = d.remove(name)
		}
	}
	return err
}

// List returns the names in the directory, and none if it does not exist.
func (d *Dir) List() ([]string, error) {
	names, err := d.fs.ReadDir(d.dir)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("persist: listing the snapshots: %w", err)
	}
	return names, nil
}

var ownName = regexp.MustCompile(`^.+-\d+-[0-9a-f]{16}-\d+-[0-9a-f]{16}\.(snap|tmp)$`)

// IsOwnName reports whether a store gives this name to a snapshot, complete or not.
func IsOwnName(name string) bool { return ownName.MatchString(name) }

// IsComplete reports whether a store gives this name to a complete snapshot.
func IsComplete(name string) bool { return IsOwnName(name) && IsHandle(name) }

// name returns a new file name without a suffix: GROUP-ID-KEY-INDEX-RANDOM.
func (o Owner) name(index node.Index, random uint64) string {
	return fmt.Sprintf("%s-%d-%016x-%d-%016x", o.Group, o.ID, uint64(o.Key), index, random)
}

// IsHandle reports whether a name has the suffix of a complete snapshot, and is not a path.
func IsHandle(name string) bool {
	return strings.HasSuffix(name, Suffix) && !strings.ContainsAny(name, `/\`)
}
