package snapshot

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/format"
	"example.com/raftactor/persist/internal/vfs"
)

var snapshotOwner1 = Owner{Key: 0xabc, Group: "a-1", ID: 7}

func snapshotMeta(index node.Index) node.SnapshotMeta {
	return node.SnapshotMeta{
		Index: index, Term: 3, ConfigurationIndex: 2, Configuration: node.Voters(5, 7, 9),
	}
}

// fixture is a directory of snapshots that a test may look into. Whatever fails in it fails the
// test.
type fixture struct {
	*Dir
	t *testing.T
}

func newFixture(t *testing.T) fixture {
	dir := filepath.Join(t.TempDir(), "store", "snapshots")
	d := NewDir(vfs.OS{}, dir, 99, func(err error) { t.Error(err) })
	mustDo(t, d.Init())
	return fixture{t: t, Dir: d}
}

// commit writes a snapshot, and returns its meta with the handle.
func (f fixture) commit(owner Owner, index node.Index, state []byte) node.SnapshotMeta {
	f.t.Helper()
	meta := snapshotMeta(index)
	w, err := f.Create(owner, meta)
	mustDo(f.t, err)
	_, err = w.Write(state)
	mustDo(f.t, err)
	meta.Handle, err = w.Commit()
	mustDo(f.t, err)
	return meta
}

// holds wants the snapshot to be open to readers, with that state.
func (f fixture) holds(owner Owner, meta node.SnapshotMeta, state []byte) {
	f.t.Helper()
	mustDo(f.t, f.Check(owner, meta, true))
	r, err := f.Open(owner, meta)
	mustDo(f.t, err)
	defer r.Close()
	got, err := io.ReadAll(io.NewSectionReader(r, 0, r.Size()))
	if err != nil || !bytes.Equal(got, state) {
		f.t.Errorf("%d bytes, %v, want %d", len(got), err, len(state))
	}
}

// names are those of the files in the directory.
func (f fixture) names() []string {
	f.t.Helper()
	names, err := f.List()
	mustDo(f.t, err)
	return names
}

func mustDo(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func someState(size int) []byte {
	b := make([]byte, size)
	for i := range b {
		b[i] = byte(i * i >> 3)
	}
	return b
}

func TestASnapshotIsReadAgain(t *testing.T) {
	f := newFixture(t)
	for index, size := range []int{0, 1, 200_000} {
		meta := f.commit(snapshotOwner1, node.Index(index+1), someState(size))
		f.holds(snapshotOwner1, meta, someState(size))
	}
	for _, name := range f.names() {
		info, err := os.Stat(filepath.Join(f.dir, name))
		mustDo(t, err)
		if info.Mode().Perm() != 0o600 && runtime.GOOS != "windows" {
			t.Errorf("%s: permissions %v", name, info.Mode())
		}
	}
}

func TestNothingIsASnapshotBeforeItIsCommitted(t *testing.T) {
	f := newFixture(t)
	w, err := f.Create(snapshotOwner1, snapshotMeta(4))
	mustDo(t, err)
	_, err = w.Write(someState(100_000))
	mustDo(t, err)
	if names := f.names(); len(names) != 1 || !strings.HasSuffix(names[0], TemporarySuffix) {
		t.Errorf("while it is written: %v", names)
	}
	handle, err := w.Commit()
	mustDo(t, err)
	w.Abort()
	if _, err := w.Commit(); err == nil || !slices.Equal(f.names(), []string{handle.(string)}) {
		t.Errorf("committed again: %v, want an error and %v in %v", err, handle, f.names())
	}
	if _, err := w.Write([]byte("x")); err == nil {
		t.Error("written to after Commit")
	}
}

func TestAnAbortedSnapshotIsGone(t *testing.T) {
	f := newFixture(t)
	w, err := f.Create(snapshotOwner1, snapshotMeta(4))
	mustDo(t, err)
	_, err = w.Write(someState(100_000))
	mustDo(t, err)
	w.Abort()
	w.Abort()
	if names := f.names(); len(names) > 0 {
		t.Errorf("left: %v", names)
	}
	if _, err := w.Commit(); err == nil {
		t.Error("committed after Abort")
	}
	if _, err := w.Write([]byte("x")); err == nil {
		t.Error("written to after Abort")
	}
}

func TestManyWritersDoNotCollide(t *testing.T) {
	f := newFixture(t)
	owners := []Owner{
		snapshotOwner1, {Key: 0xabc, Group: "a-1", ID: 8}, {Key: 0xabd, Group: "a-1", ID: 7}, {Key: 0xabc, Group: "a", ID: 7},
	}
	var wg sync.WaitGroup
	for i := range 16 {
		wg.Go(func() {
			owner := owners[i%len(owners)]
			w, err := f.Create(owner, snapshotMeta(4))
			if err != nil {
				t.Error(err)
				return
			}
			state := bytes.Repeat([]byte{byte(i)}, 70_000+i)
			if _, err := w.Write(state); err != nil {
				t.Error(err)
			}
			meta := snapshotMeta(4)
			if meta.Handle, err = w.Commit(); err != nil {
				t.Error(err)
				return
			}
			r, err := f.Open(owner, meta)
			if err != nil {
				t.Error(err)
				return
			}
			defer r.Close()
			got, err := io.ReadAll(io.NewSectionReader(r, 0, r.Size()))
			if err != nil || !bytes.Equal(got, state) {
				t.Errorf("writer %d: another state, or %v", i, err)
			}
		})
	}
	wg.Wait()
	if names := f.names(); len(names) != 16 {
		t.Errorf("%d files", len(names))
	}
}

func TestAReaderOutlivesTheFile(t *testing.T) {
	f := newFixture(t)
	state := someState(300_000)
	meta := f.commit(snapshotOwner1, 4, state)
	r, err := f.Open(snapshotOwner1, meta)
	mustDo(t, err)
	defer r.Close()
	mustDo(t, f.Remove(meta.Handle.(string)))
	mustDo(t, f.Remove(meta.Handle.(string)))
	got, err := io.ReadAll(io.NewSectionReader(r, 0, r.Size()))
	if err != nil || !bytes.Equal(got, state) {
		t.Errorf("%d bytes, %v", len(got), err)
	}
	mustDo(t, r.Close()) // until then, Windows may keep the name
	if _, err := f.Open(snapshotOwner1, meta); !errors.Is(err, fs.ErrNotExist) || errors.Is(err, format.ErrDamaged) {
		t.Errorf("opened when it was gone: %v", err)
	}
	wantDamage(t, "a snapshot that a record refers to is gone", f.Check(snapshotOwner1, meta, false), meta.Handle.(string))
}

func TestARemovedSnapshotStaysUntilItsLastReaderCloses(t *testing.T) {
	f, state := newFixture(t), someState(300_000)
	meta := f.commit(snapshotOwner1, 4, state)
	var readers [2]node.SnapshotReader
	for k := range readers {
		r, err := f.Open(snapshotOwner1, meta)
		mustDo(t, err)
		r.(keptReader).Suspend()
		readers[k] = r
	}
	mustDo(t, f.Remove(meta.Handle.(string)))
	if _, err := f.Open(snapshotOwner1, meta); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("a further reader: got %v, want %v", err, fs.ErrNotExist)
	}
	for _, r := range readers {
		got, err := io.ReadAll(io.NewSectionReader(r, 0, r.Size()))
		if err != nil || !bytes.Equal(got, state) {
			t.Errorf("got %d bytes and %v, want the state", len(got), err)
		}
		mustDo(t, r.Close())
		_ = r.Close() // it must not count twice
	}
	if names := f.names(); len(names) > 0 || len(f.users.byName) > 0 {
		t.Errorf("got the files %q and the users %v, want none", names, f.users.byName)
	}
}

// wantDamage wants err to tell of damage in the file, to the member's user.
func wantDamage(t *testing.T, what string, err error, name string) {
	t.Helper()
	var damage *format.DamageError
	if !errors.As(err, &damage) {
		t.Errorf("%s: %v", what, err)
		return
	}
	if damage.File != filepath.Join("snapshots", name) || filepath.Base(damage.Dir) != "store" || damage.Detail == "" ||
		!slices.Equal(damage.Members, []format.Member{{Group: "a-1", ID: 7}}) {
		t.Errorf("%s: %+v", what, damage)
	}
}

func TestAnUnexpectedSnapshotIsDamage(t *testing.T) {
	f := newFixture(t)
	meta := f.commit(snapshotOwner1, 4, nil)
	name := meta.Handle.(string)
	for what, change := range map[string]func(*Owner, *node.SnapshotMeta){
		"another life":          func(o *Owner, _ *node.SnapshotMeta) { o.Key++ },
		"another index":         func(_ *Owner, m *node.SnapshotMeta) { m.Index++ },
		"another term":          func(_ *Owner, m *node.SnapshotMeta) { m.Term++ },
		"another configuration": func(_ *Owner, m *node.SnapshotMeta) { m.Configuration = node.Voters(7) },
		"another index of it":   func(_ *Owner, m *node.SnapshotMeta) { m.ConfigurationIndex-- },
	} {
		owner, other := snapshotOwner1, meta
		change(&owner, &other)
		_, err := f.Open(owner, other)
		wantDamage(t, what, err, name)
		wantDamage(t, what, f.Check(owner, other, false), name)
	}
	elsewhere := NewDir(vfs.OS{}, f.dir, 98, nil)
	wantDamage(t, "another store", elsewhere.Check(snapshotOwner1, meta, false), name)
}

func TestHandlesAreNoPaths(t *testing.T) {
	f := newFixture(t)
	mustDo(t, os.WriteFile(filepath.Join(f.dir, "..", "x.snap"), nil, 0o600))
	for _, handle := range []any{nil, 5, "", "x", "x.tmp", ".", "../x.snap", "a/../../x.snap", `..\x.snap`, "/x.snap"} {
		meta := snapshotMeta(4)
		meta.Handle = handle
		if _, err := f.Open(snapshotOwner1, meta); err == nil || errors.Is(err, fs.ErrNotExist) {
			t.Errorf("opening %v: %v", handle, err)
		}
		if name, ok := handle.(string); ok {
			if f.Remove(name) == nil || f.Check(snapshotOwner1, meta, true) == nil {
				t.Errorf("%v is removed or verified", handle)
			}
		}
	}
	if _, err := os.Stat(filepath.Join(f.dir, "..", "x.snap")); err != nil {
		t.Error(err)
	}
}

func TestRemoveOrphansKeepsTheOthers(t *testing.T) {
	f := newFixture(t)
	kept, gone := f.commit(snapshotOwner1, 4, someState(10)), f.commit(snapshotOwner1, 5, nil)
	w, err := f.Create(snapshotOwner1, snapshotMeta(6))
	mustDo(t, err)
	mustDo(t, w.(*writer).file.Close()) // as by the end of its process
	mustDo(t, os.WriteFile(filepath.Join(f.dir, "notes.txt"), nil, 0o600))
	mustDo(t, f.RemoveOrphans(map[string]bool{kept.Handle.(string): true, "never-was.snap": true}))
	want := []string{kept.Handle.(string), "notes.txt"}
	if got := f.names(); !slices.Equal(got, want) {
		t.Errorf("left %v, want %v, and not %v", got, want, gone.Handle)
	}
	f.holds(snapshotOwner1, kept, someState(10))
}

// Who goes back to an older version is not told that the store is damaged.
func TestASnapshotOfANewerVersionIsNoDamage(t *testing.T) {
	f := newFixture(t)
	meta := f.commit(snapshotOwner1, 4, someState(10))
	path := filepath.Join(f.dir, meta.Handle.(string))
	file, err := os.ReadFile(path)
	mustDo(t, err)
	binary.LittleEndian.PutUint32(file[8:], Version+1)
	end := binary.LittleEndian.Uint32(file[12:]) - 4
	binary.LittleEndian.PutUint32(file[end:], format.Checksum(file[:end]))
	mustDo(t, os.WriteFile(path, file, 0o600))
	_, opened := f.Open(snapshotOwner1, meta)
	for _, err := range []error{opened, f.Check(snapshotOwner1, meta, false)} {
		if !errors.Is(err, format.ErrVersion) || errors.Is(err, format.ErrDamaged) || !strings.Contains(err.Error(), path) {
			t.Errorf("got %v", err)
		}
	}
}

// However a file is damaged, no wrong byte is served, and the error says which file it is.
func TestADamagedSnapshotIsNeverServed(t *testing.T) {
	f := newFixture(t)
	state := someState(ChunkBytes + 500)
	meta := f.commit(snapshotOwner1, 4, state)
	name := meta.Handle.(string)
	path := filepath.Join(f.dir, name)
	sound, err := os.ReadFile(path)
	mustDo(t, err)
	file, err := os.OpenFile(path, os.O_RDWR, 0)
	mustDo(t, err)
	defer file.Close()
	for at := 0; at < len(sound); at += 97 {
		_, err := file.WriteAt([]byte{sound[at] ^ 0x40}, int64(at))
		mustDo(t, err)
		what := fmt.Sprintf("byte %d flipped", at)
		wantDamage(t, what, serve(t, f, meta, state), name)
		wantDamage(t, what, f.Check(snapshotOwner1, meta, true), name)
		_, err = file.WriteAt(sound[at:at+1], int64(at))
		mustDo(t, err)
	}
	for length := len(sound) - 1; length >= 0; length -= 501 {
		mustDo(t, file.Truncate(int64(length)))
		wantDamage(t, fmt.Sprintf("cut at %d", length), f.Check(snapshotOwner1, meta, false), name)
	}
}

// serve reads the snapshot in pieces, wants no wrong byte, and returns the error.
func serve(t *testing.T, f fixture, meta node.SnapshotMeta, want []byte) error {
	t.Helper()
	r, err := f.Open(snapshotOwner1, meta)
	if err != nil {
		return err
	}
	defer r.Close()
	p := make([]byte, 10_000)
	var failed error
	for off := 0; off < len(want); off += len(p) {
		n, err := r.ReadAt(p, int64(off))
		if !bytes.Equal(p[:n], want[off:min(off+n, len(want))]) {
			t.Fatalf("wrong bytes at %d", off)
		}
		if err != nil && err != io.EOF {
			failed = err
		}
	}
	return failed
}

func TestInvalidSnapshotsAreRejected(t *testing.T) {
	d := NewDir(vfs.OS{}, filepath.Join(t.TempDir(), "snapshots"), 99, func(err error) {
		t.Errorf("a wrong call is no failure of the disk: %v", err)
	})
	for what, owner := range map[string]Owner{
		"a group that is a path": {1, "../x", 1}, "no group": {1, "", 1}, "no member": {1, "a", 0}, "no life": {0, "a", 1},
	} {
		if _, err := d.Create(owner, snapshotMeta(1)); err == nil {
			t.Errorf("%s: created", what)
		}
	}
	if _, err := d.Create(snapshotOwner1, snapshotMeta(0)); err == nil {
		t.Error("at index 0: created")
	}
}

func TestStreamingASnapshotTakesLittleMemory(t *testing.T) {
	f := newFixture(t)
	piece := someState(1 << 20)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	meta := snapshotMeta(4)
	w, err := f.Create(snapshotOwner1, meta)
	mustDo(t, err)
	for range 64 {
		_, err := w.Write(piece)
		mustDo(t, err)
	}
	meta.Handle, err = w.Commit()
	mustDo(t, err)
	r, err := f.Open(snapshotOwner1, meta)
	mustDo(t, err)
	defer r.Close()
	got := make([]byte, len(piece))
	for i := range int64(64) {
		_, err := r.ReadAt(got, i<<20)
		mustDo(t, err)
	}
	runtime.ReadMemStats(&after)
	if allocated := after.TotalAlloc - before.TotalAlloc; allocated > 3<<20 {
		t.Errorf("writing and reading 64 MiB allocates %d bytes", allocated)
	}
	if !bytes.Equal(got, piece) {
		t.Error("another state")
	}
}

func BenchmarkSnapshotWrite(b *testing.B) {
	d := NewDir(vfs.OS{}, filepath.Join(b.TempDir(), "snapshots"), 99, nil)
	mustDo(b, d.Init())
	const total = 256 << 20
	piece := make([]byte, 256<<10)
	for i := range piece {
		piece[i] = byte(rand.Uint32())
	}
	b.SetBytes(total)
	for b.Loop() {
		w, err := d.Create(snapshotOwner1, snapshotMeta(4))
		mustDo(b, err)
		for range total / len(piece) {
			_, err := w.Write(piece)
			mustDo(b, err)
		}
		handle, err := w.Commit()
		mustDo(b, err)
		mustDo(b, d.Remove(handle.(string)))
	}
}

func BenchmarkSnapshotRead(b *testing.B) {
	d := NewDir(vfs.OS{}, filepath.Join(b.TempDir(), "snapshots"), 99, nil)
	mustDo(b, d.Init())
	const total = 64 << 20
	meta := snapshotMeta(4)
	w, err := d.Create(snapshotOwner1, meta)
	mustDo(b, err)
	_, err = w.Write(make([]byte, total))
	mustDo(b, err)
	meta.Handle, err = w.Commit()
	mustDo(b, err)
	r, err := d.Open(snapshotOwner1, meta)
	mustDo(b, err)
	defer r.Close()
	piece := make([]byte, 256<<10)
	b.SetBytes(total)
	for b.Loop() {
		for off := int64(0); off < total; off += int64(len(piece)) {
			_, err := r.ReadAt(piece, off)
			mustDo(b, err)
		}
	}
}
