package persist

import (
	"archive/zip"
	"errors"
	"fmt"
	"hash/crc32"
	"hash/maphash"
	"io"
	"io/fs"
	"os"
	"slices"
	"strings"
	"testing"

	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/format"
	"example.com/raftactor/persist/internal/replay"
	"example.com/raftactor/persist/internal/simfs"
)

const (
	earlyGoldenDir = "testdata/4b782e1/golden-v1"
	// earlyDir is the directory of a store on a simulated disk.
	earlyDir = "store"
)

// earlyStores are the stores in stores.zip.
var earlyStores = []string{
	"empty", "no-entries", "no-entries-reopened", "only-entries", "only-snapshot", "all-deleted",
	"large-entry", "reused-segments", "groups", "torn-tail", "unproven-tail",
}

// earlyStore returns a disk with a store of 4b782e1, and the content that this commit reads.
func earlyStore(t *testing.T, name string) (disk *simfs.FS, content string) {
	t.Helper()
	archive, err := zip.OpenReader("testdata/4b782e1/stores.zip")
	must(t, err)
	defer archive.Close()
	text, err := fs.ReadFile(archive, name+"/content.txt")
	must(t, err)
	files, err := fs.Sub(archive, name+"/store")
	must(t, err)
	return diskWith(t, files), string(text)
}

// diskWith returns a disk on which the files are durable in earlyDir.
func diskWith(t *testing.T, files fs.FS) *simfs.FS {
	t.Helper()
	disk := simfs.New()
	must(t, disk.MkdirAll(earlyDir+"/"+snapshotsDir))
	must(t, fs.WalkDir(files, ".", func(name string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		data, err := fs.ReadFile(files, name)
		must(t, err)
		f, err := disk.Create(earlyDir + "/" + name)
		must(t, err)
		_, err = f.WriteAt(data, 0)
		return errors.Join(err, f.Sync(), f.Close())
	}))
	must(t, errors.Join(disk.SyncDir(earlyDir), disk.SyncDir(earlyDir+"/"+snapshotsDir)))
	return disk.Kill()
}

// migrationOptions copy the entries of a member in several batches.
func migrationOptions(disk *simfs.FS) Options {
	opts := quiet()
	opts.fs, opts.SegmentBytes, opts.copyBytes = disk, segmentBytesMin, 2048
	return opts
}

// storeContent opens the store, and describes all of it like the files content.txt.
func storeContent(t *testing.T, disk *simfs.FS) string {
	t.Helper()
	s, err := Open(earlyDir, migrationOptions(disk))
	if err != nil {
		t.Fatalf("%v\n%s\n%v", err, disk.Origin(), disk)
	}
	content := fmt.Sprintf("cluster %q\n", s.clusterID())
	for _, name := range s.Members() {
		m := mustMember(t, s, name.Group, name.ID)
		content += fmt.Sprintf("member %v %s", name, memberContent(t, m))
		must(t, m.Close())
	}
	must(t, s.Close())
	return content
}

func memberContent(t *testing.T, m node.Storage) string {
	t.Helper()
	var b strings.Builder
	log, hard := m.Log(), m.Log().HardState()
	term, err := log.Term(log.FirstIndex() - 1)
	must(t, err)
	configurations, err := log.Configurations()
	must(t, err)
	fmt.Fprintf(&b, "%x term=%d vote=%d@%x commit=%d released=%d/%d configurations=%d",
		uint64(log.Incarnation()), hard.Term, hard.Vote, uint64(hard.VoteIncarnation), log.Commit(),
		log.FirstIndex()-1, term, len(configurations))
	fmt.Fprintf(&b, " founders=%s\n", withAddresses(log.Founders()))
	if meta := log.Snapshot(); meta.Index > 0 {
		r, err := m.OpenSnapshot(meta)
		must(t, err)
		state, err := io.ReadAll(io.NewSectionReader(r, 0, r.Size()))
		must(t, errors.Join(err, r.Close()))
		fmt.Fprintf(&b, "snapshot %d/%d %08x %d %s\n", meta.Index, meta.Term,
			crc32.ChecksumIEEE(state), meta.ConfigurationIndex, withAddresses(meta.Configuration))
	}
	for _, e := range readAll(t, m) {
		data := fmt.Sprintf("%08x", crc32.ChecksumIEEE(e.Data))
		if e.Kind == node.EntryConfiguration {
			c, err := node.DecodeConfiguration(e.Data)
			must(t, err)
			data = withAddresses(c)
		}
		fmt.Fprintf(&b, "entry %d/%d %v %s\n", e.Index, e.Term, e.Kind, data)
	}
	return b.String()
}

func withAddresses(c node.Configuration) string {
	text := c.String()
	for _, m := range c.Members {
		text += " " + m.Address
	}
	return text
}

// expectMigrated opens the store, and checks that it is whole and has no early segment any more.
func expectMigrated(t *testing.T, disk *simfs.FS, want string) {
	t.Helper()
	if got := storeContent(t, disk); got != want {
		t.Fatalf("%s: got\n%swant\n%s", disk.Origin(), got, want)
	}
	layout, err := replay.DetectLayout(disk, earlyDir)
	must(t, err)
	if layout != (replay.Layout{}) || strings.Contains(disk.String(), migrationName) {
		t.Fatalf("%s: files of the migration are left:\n%v", disk.Origin(), disk)
	}
}

func expectUndamaged(t *testing.T, disk *simfs.FS) *Inspection {
	t.Helper()
	found, err := inspect(disk, earlyDir)
	must(t, err)
	if !found.OK() {
		t.Fatalf("%s: got %v %v, want no faults", disk.Origin(), found.Damage, found.Unreadable)
	}
	return found
}

func expectSameFiles(t *testing.T, got, want *simfs.FS) {
	t.Helper()
	if seed := maphash.MakeSeed(); got.Fingerprint(seed) != want.Fingerprint(seed) {
		t.Fatalf("the files have changed: got\n%vwant\n%v", got, want)
	}
}

func TestEarlyStoresAreMigratedWhole(t *testing.T) {
	for _, name := range earlyStores {
		t.Run(name, func(t *testing.T) {
			disk, want := earlyStore(t, name)
			id := expectUndamaged(t, disk).StoreID
			s := mustOpen(t, earlyDir, migrationOptions(disk))
			if tail := s.Recovery().TailDropped; (tail != nil) != (name == "torn-tail") {
				t.Errorf("got dropped tail %v", tail)
			}
			must(t, s.Close())
			if s.ID() != id || disk.Handles() != 0 {
				t.Errorf("got id %x and %d open files, want %x and 0", s.ID(), disk.Handles(), id)
			}
			expectMigrated(t, disk, want)
			expectUndamaged(t, disk)
		})
	}
}

func TestRepairLeavesUndamagedEarlyStoresAlone(t *testing.T) {
	for _, name := range earlyStores {
		disk, _ := earlyStore(t, name)
		before := disk.Kill()
		_, err := repair(earlyDir, migrationOptions(disk), func(*RepairPlan) bool { return true })
		must(t, err)
		expectSameFiles(t, disk, before)
	}
}

func TestTheEarlyGoldenStoreIsRead(t *testing.T) {
	dump, err := os.ReadFile(earlyGoldenDir + ".txt")
	must(t, err)
	want := strings.NewReplacer( // the differences in the output of the two commits
		"Void:", "Unused:", "bytes=24 configuration", "bytes=34 configuration",
		"entries=1-7", "entries=1-7 commit=4", "entries=11-11", "entries=11-11 commit=0",
	).Replace(string(dump))
	if got := describe(t, earlyGoldenDir); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	dir := t.TempDir()
	must(t, os.CopyFS(dir, os.DirFS(earlyGoldenDir)))
	s := mustOpen(t, dir, quiet())
	defer s.Close()
	var got []string
	for _, name := range s.Members() {
		for _, e := range readAll(t, mustMember(t, s, name.Group, name.ID)) {
			if e.Kind == node.EntryCommand {
				got = append(got, string(e.Data))
			}
		}
	}
	commands := []string{
		"first", "second", "third", "fourth", strings.Repeat("long", 1500), "after the snapshot",
	}
	if !slices.Equal(got, commands) {
		t.Errorf("got %.20q, want %.20q", got, commands)
	}
}

func TestTheEarlyGoldenSnapshotIsRead(t *testing.T) {
	var sums []uint32
	for _, dir := range []string{"testdata/4b782e1", "internal/snapshot/testdata"} {
		b, err := OpenBackup(dir + "/version1.snap")
		must(t, err)
		state, err := io.ReadAll(io.NewSectionReader(b, 0, b.Size()))
		must(t, errors.Join(err, b.Close()))
		sums = append(sums, crc32.ChecksumIEEE(fmt.Append(state, b.Group, b.Meta.Index, b.Meta.Term,
			b.Meta.ConfigurationIndex, withAddresses(b.Meta.Configuration))))
	}
	if sums[0] != sums[1] {
		t.Error("the same snapshot reads differently in the two layouts")
	}
}

func TestSalvageReportsEarlyCommitIndices(t *testing.T) {
	var got []node.Index
	must(t, Salvage(earlyGoldenDir, func() {}, func(r *RecordInfo) error {
		if r.Kind == "commit" {
			got = append(got, r.Index)
		}
		return nil
	}))
	if want := []node.Index{0, 4, 4, 4}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// A crash at the end of a migration leaves segments of both layouts.
func TestSalvageReadsEachSegmentInItsLayout(t *testing.T) {
	dir, first := t.TempDir(), "/"+format.SegmentName(1)
	must(t, os.CopyFS(dir, os.DirFS(earlyGoldenDir)))
	must(t, mustOpen(t, dir, quiet()).Close())
	early, err := os.ReadFile(earlyGoldenDir + first)
	must(t, errors.Join(err, os.WriteFile(dir+first, early, 0o600)))
	var got []uint64
	must(t, Salvage(dir, func() {}, func(r *RecordInfo) error {
		if string(r.Entry.Data) == "second" {
			got = append(got, r.Segment)
		}
		return nil
	}))
	if want := []uint64{1, 5}; !slices.Equal(got, want) {
		t.Errorf("got the entry in segments %v, want %v", got, want)
	}
}

func TestAnEarlyStoreOfAnotherClusterIsNotMigrated(t *testing.T) {
	disk, _ := earlyStore(t, "groups")
	before, opts := disk.Kill(), migrationOptions(disk)
	opts.ClusterID = "other"
	if _, err := Open(earlyDir, opts); !errors.Is(err, ErrClusterMismatch) {
		t.Errorf("got %v, want %v", err, ErrClusterMismatch)
	}
	expectSameFiles(t, disk, before)
}
