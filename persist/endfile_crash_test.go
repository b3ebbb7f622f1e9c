package persist

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"example.com/raftactor/persist/internal/simfs"
	"example.com/raftactor/persist/internal/vfs"
)

// version1Store returns a disk with the golden store of version 1, and the content of that store.
func version1Store(t *testing.T) (*simfs.FS, map[MemberName]*contents) {
	disk, golden := simfs.New(), os.DirFS(goldenDir)
	must(t, disk.MkdirAll(filepath.Join(storeDir, snapshotsDir)))
	must(t, fs.WalkDir(golden, ".", func(name string, e fs.DirEntry, err error) error {
		if err != nil || e.IsDir() {
			return err
		}
		path := filepath.Join(storeDir, name)
		f, err := disk.Create(path)
		must(t, err)
		content, err := fs.ReadFile(golden, name)
		write(t, disk, path, content)
		return errors.Join(err, f.Close(), disk.SyncDir(filepath.Dir(path)))
	}))
	found, err := inspect(disk, storeDir)
	must(t, err)
	for _, g := range found.Segments {
		if g.Unused { // it would make room on a full disk
			must(t, disk.Remove(filepath.Join(storeDir, g.File)))
			must(t, disk.SyncDir(storeDir))
		}
	}
	want, err := readStore(mustOpen(t, storeDir, onDisk(disk.Kill(), 1)))
	must(t, err)
	return disk, want
}

func expectContents(t *testing.T, disk *simfs.FS, want map[MemberName]*contents) {
	t.Helper()
	s, err := Open(storeDir, onDisk(disk, 9))
	if err != nil {
		t.Fatalf("%s: %v", disk.Origin(), err)
	}
	if got, err := readStore(s); err != nil || !equalStores(got, want) {
		t.Fatalf("%s: the content has changed (error: %v)", disk.Origin(), err)
	}
}

func TestAStoreOfVersion1SurvivesCrashesWhileItGetsItsEndFile(t *testing.T) {
	disk, want := version1Store(t)
	crashes := func(disk *simfs.FS, seed uint64) []*simfs.FS {
		return crashesOf(disk, 2, func() { mustOpen(t, storeDir, onDisk(disk, seed)) })
	}
	for i, first := range crashes(disk, 1) {
		expectContents(t, first.Kill(), want)
		const stride = 29 // neighbouring crashes leave similar disks
		seconds := crashes(first, 2)
		for k := i % stride; k < len(seconds); k += stride {
			expectContents(t, seconds[k], want)
		}
	}
}

func TestAStoreOfVersion1SurvivesFailuresWhileItGetsItsEndFile(t *testing.T) {
	disk, want := version1Store(t)
	control := disk.Kill()
	must(t, mustOpen(t, storeDir, onDisk(control, 1)).Close())
	for kind := simfs.MkdirAll; kind <= simfs.ReadDir; kind++ {
		for n := range control.Operations(kind) {
			image := disk.Kill()
			image.Inject(simfs.FailNth(kind, n+1, simfs.Fault{Err: syscall.EIO}))
			s, err := Open(storeDir, onDisk(image, 1))
			if err == nil {
				err = s.Close()
			}
			if err != nil && !errors.Is(err, syscall.EIO) {
				t.Fatalf("%v %d: got %v, want %v", kind, n+1, err, syscall.EIO)
			}
			image.Inject(nil)
			expectContents(t, image.PowerLoss(simfs.CrashPoint{}), want)
			expectContents(t, image, want)
			expectContents(t, image.PowerLoss(simfs.Everything(simfs.Garbage)), want)
		}
	}
}

// The earlier release has opened the store on this disk, with the room of its spare.
func TestASpareMakesRoomForTheEndFile(t *testing.T) {
	disk, want := version1Store(t)
	spare := &segmentPool{fs: disk, dir: storeDir, size: onDisk(disk, 1).SegmentBytes}
	must(t, spare.prepare())
	disk.SetLimit(usedOf(disk))
	expectContents(t, disk, want)
}

func TestAFullDiskOnlyDelaysTheEndFile(t *testing.T) {
	disk, want := version1Store(t)
	for free := int64(0); free < 2*onDisk(disk, 1).SegmentBytes; free += 1500 {
		image := disk.Kill()
		image.SetLimit(usedOf(disk) + free)
		if _, err := Open(storeDir, onDisk(image, 1)); err != nil && !vfs.IsFull(err) {
			t.Fatalf("%d bytes free: got %v, want a full disk", free, err)
		}
		image = image.Kill()
		image.SetLimit(0)
		expectContents(t, image, want)
	}
}

// A repair moves the end file before the log. The log must not pass for whole then.
func TestAnInterruptedRepairOfTheEndLeavesNoMemberThatCouldVote(t *testing.T) {
	disk := simfs.New()
	s, last := voted(t, disk)
	disk = stops["closed"](t, s, disk)
	harms["zeroed"](t, disk, newestSegment(t, disk), last)
	repairOn := func(disk *simfs.FS) error {
		agree := func(*RepairPlan) bool { return true }
		_, err := repair(storeDir, onDisk(disk, 2).withDefaults(), agree)
		return err
	}
	for _, image := range crashesOf(disk, 2, func() { must(t, repairOn(disk)) }) {
		s, err := Open(storeDir, onDisk(image.Kill(), 3))
		if errors.Is(err, ErrDamaged) {
			must(t, repairOn(image))
			s, err = Open(storeDir, onDisk(image, 3))
		}
		if err != nil || len(s.Members()) > 0 {
			t.Fatalf("%s: got %v, want a store without members", image.Origin(), err)
		}
	}
}
