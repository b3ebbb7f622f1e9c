package persist

import (
	"errors"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/hashicorp/go-hclog"

	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/vfs"
)

// A smallVolume has only the store, and otherBytes of other programs.
type smallVolume struct {
	vfs.OS
	bytes, otherBytes int64
}

func (v *smallVolume) Space(dir string) (vfs.Space, error) {
	space := vfs.Space{TotalBytes: v.bytes, FreeBytes: v.bytes - v.otherBytes}
	err := filepath.Walk(dir, func(_ string, info fs.FileInfo, err error) error {
		if err == nil && !info.IsDir() {
			space.FreeBytes -= info.Size()
		}
		return err
	})
	return space, err
}

// onSmallVolume opens a store on a volume with room for 12 segments.
func onSmallVolume(t *testing.T) (*smallVolume, *Store) {
	opts := quiet()
	volume := &smallVolume{bytes: 12 * opts.SegmentBytes}
	opts.fs = volume
	s := mustOpen(t, t.TempDir(), opts)
	t.Cleanup(func() { must(t, s.Close()) })
	return volume, s
}

func TestTheLogStaysWithinItsVolume(t *testing.T) {
	_, s := onSmallVolume(t)
	busy, closed := mustMember(t, s, "busy", 1), mustMember(t, s, "closed", 1)
	appendSome(t, closed, 1, 1, 100, node.EntryCommand)
	must(t, closed.Close())
	var through node.Index
	busy.OnCompactionNeeded(func(i node.Index) { through = i })
	for s.wal.segment.number < 30 {
		appendSome(t, busy, 1, 4, 5000, node.EntryCommand)
		if through >= busy.Log().FirstIndex() {
			must(t, busy.Log().Compact(makeSnapshot(t, busy, through, 1, 70_000), through))
		}
		commitAll(t, s, busy)
		s.monitor.check()
		if stats := busy.Stats(); stats.DiskNearlyFull || stats.DiskFreeBytes <= 0 {
			t.Fatalf("segment %d: got %+v, want room", s.wal.segment.number, stats)
		}
	}
}

func TestADiskIsNearlyFullWithoutRoomForTheNextSnapshot(t *testing.T) {
	volume, s := onSmallVolume(t)
	m, segment := mustMember(t, s, "g", 1), s.opts.SegmentBytes
	growSegments(t, s, m, 2)
	must(t, m.Log().Compact(makeSnapshot(t, m, 1, 1, 2*int(segment)), 1))
	commitAll(t, s, m)
	for _, want := range []struct {
		otherSegments         int64
		isAsked, isNearlyFull bool
	}{{0, false, false}, {2, true, false}, {4, true, true}, {6, false, true}, {0, false, false}} {
		got := want
		got.isAsked, volume.otherBytes = false, want.otherSegments*segment
		m.OnCompactionNeeded(func(node.Index) { got.isAsked = true })
		s.monitor.check()
		s.requestCompaction()
		got.isNearlyFull = m.Stats().DiskNearlyFull
		if got != want {
			t.Errorf("got %+v, want %+v", got, want)
		}
	}
}

func TestSegmentsAreSmallerOnASmallVolume(t *testing.T) {
	for bytes, want := range map[int64]int64{
		0: 64 << 20, 1 << 40: 64 << 20, 1 << 30: 64 << 20, 100 << 20: 4 << 20,
		1000: segmentBytesMin,
	} {
		if got := segmentBytesFor(&smallVolume{bytes: bytes}, t.TempDir()); got != want {
			t.Errorf("a volume of %d bytes: got %d, want %d", bytes, got, want)
		}
	}
}

// An elasticVolume reports the same space whatever it stores, as one that counts late does.
type elasticVolume struct {
	vfs.OS
	space vfs.Space
}

func (v elasticVolume) Space(string) (vfs.Space, error) { return v.space, nil }

func TestAnElasticVolumeHasRoom(t *testing.T) {
	for _, bytes := range []int64{math.MaxInt64, math.MaxInt64 - 1<<12} {
		opts := quiet()
		opts.fs = elasticVolume{space: vfs.Space{TotalBytes: bytes, FreeBytes: bytes}}
		s := mustOpen(t, t.TempDir(), opts)
		must(t, s.pool.prepare())
		s.monitor.check()
		stats, r := mustMember(t, s, "g", 1).Stats(), s.room.Load()
		if stats.DiskNearlyFull || stats.DiskFreeBytes != bytes || r.isShort() || !r.fits(1<<40) {
			t.Errorf("got %+v and %+v, want room", stats, r)
		}
		must(t, s.Close())
	}
}

func TestSegmentsThatTheVolumeCannotHoldGiveWayToTheDefault(t *testing.T) {
	const volumeBytes, standard = 4 << 20, 256 << 10
	for name, c := range map[string]struct{ otherBytes, option, want int64 }{
		"an eighth":         {0, 512 << 10, 512 << 10},
		"half":              {0, 2 << 20, standard},
		"above the volume":  {0, 8 << 20, standard},
		"a volume in use":   {2 << 20, 512 << 10, standard},
		"below the default": {volumeBytes - 384<<10, 64 << 10, 64 << 10},
	} {
		dir := t.TempDir()
		for range 2 { // the store's own files leave the result as it is
			var log strings.Builder
			opts := quiet()
			opts.Logger = hclog.New(&hclog.LoggerOptions{Output: &log, Level: hclog.Warn})
			opts.fs = &smallVolume{bytes: volumeBytes, otherBytes: c.otherBytes}
			opts.SegmentBytes = c.option
			s := mustOpen(t, dir, opts)
			must(t, s.Close())
			hasWarned := strings.Contains(log.String(), "SegmentBytes")
			if got := s.wal.segment.size; got != c.want || hasWarned != (c.want != c.option) {
				t.Errorf("%s: got %d bytes and the log %q, want %d", name, got, &log, c.want)
			}
		}
	}
	volume := &smallVolume{bytes: volumeBytes}
	if got := fitSegmentBytes(volume, t.TempDir(), math.MaxInt64&^4095); got != standard {
		t.Errorf("the highest size: got %d, want %d", got, standard)
	}
}

func TestAFailedSnapshotIsRequestedUntilAnotherOneHasEnded(t *testing.T) {
	volume, s := onSmallVolume(t)
	m, requests := mustMember(t, s, "g", 1), 0
	appendSome(t, m, 1, 1, 100, node.EntryCommand)
	commitAll(t, s, m)
	m.OnCompactionNeeded(func(node.Index) { requests++ })
	w, err := fillSnapshot(m, 1, int(volume.bytes))
	if !vfs.IsFull(err) {
		t.Fatalf("got %v, want a full disk", err)
	}
	s.monitor.check()
	volume.bytes *= 2 // before the machine has returned
	w.Abort()
	s.monitor.check()
	s.monitor.check()
	makeSnapshot(t, m, 1, 1, 100)
	s.monitor.check()
	if requests != 2 {
		t.Errorf("got %d requests, want 2: after the room, and before the snapshot", requests)
	}
}

// A failingWriter calls a function before it reports a full disk.
type failingWriter struct {
	node.SnapshotWriter
	beforeReturn func()
}

func (w failingWriter) Write([]byte) (int, error) {
	w.beforeReturn()
	return 0, syscall.ENOSPC
}

func TestASnapshotIsRepeatedIfRoomArrivesWhileItFails(t *testing.T) {
	volume, s := onSmallVolume(t)
	m, isAsked := mustMember(t, s, "g", 1), false
	m.OnCompactionNeeded(func(node.Index) { isAsked = true })
	w, err := fillSnapshot(m, 1, 100)
	must(t, err)
	tracked := w.(*trackedSnapshot)
	tracked.SnapshotWriter = failingWriter{tracked.SnapshotWriter, func() { volume.bytes *= 2 }}
	_, _ = w.Write([]byte("x")) // it fails
	w.Abort()
	if s.monitor.check(); !isAsked {
		t.Error("the store has not asked for another snapshot")
	}
}

func TestAFailedSnapshotMakesNoOtherGroupRepeatItsOwn(t *testing.T) {
	volume, s := onSmallVolume(t)
	for _, group := range []string{"a", "b"} {
		m := mustMember(t, s, group, 1)
		w, err := fillSnapshot(m, 1, int(volume.bytes))
		if !vfs.IsFull(err) {
			t.Fatalf("got %v, want a full disk", err)
		}
		w.Abort()
		m.OnCompactionNeeded(func(node.Index) { t.Errorf("%s is asked without more room", group) })
	}
	s.monitor.check()
}

func TestASpareKeepsItsRoomOnAVolumeWithoutInodes(t *testing.T) {
	dir, opts := t.TempDir(), quiet()
	opts.SegmentBytes = 1 << 20
	must(t, mustOpen(t, dir, opts).Close())
	opts.fs = elasticVolume{space: vfs.Space{TotalBytes: 16 << 20, LacksInodes: true}}
	s := mustOpen(t, dir, opts)
	defer s.Close()
	segments := *s.wal.published.Load()
	if got := segments[len(segments)-1].size; got != opts.SegmentBytes {
		t.Errorf("the new segment has %d bytes, want %d", got, opts.SegmentBytes)
	}
}

// A slowVolume lets other work overtake the next renaming of a file.
type slowVolume struct {
	smallVolume
	beforeRename func()
}

func (v *slowVolume) Rename(old, new string) error {
	if overtake := v.beforeRename; overtake != nil {
		v.beforeRename = nil
		overtake()
	}
	return v.smallVolume.Rename(old, new)
}

func TestASnapshotLeavesTheRoomOfEntriesThatAreBeingCopied(t *testing.T) {
	opts := quiet()
	volume := &slowVolume{bytes: 20 * opts.SegmentBytes}
	opts.fs = volume
	s := mustOpen(t, t.TempDir(), opts)
	defer s.Close()
	m := mustMember(t, s, "g", 1)
	growSegments(t, s, m, 4)
	var err error
	volume.beforeRename = func() { // the copies need a new segment
		var w node.SnapshotWriter
		w, err = fillSnapshot(m, 1, int(volume.bytes))
		t.Cleanup(w.Abort)
		left := s.monitor.measureRoom().usable() - m.(*member).state.entries.bytes()
		if reserve := lastReserve(opts.SegmentBytes); left < reserve {
			t.Errorf("got %d bytes beside the copies, want the reserve of %d", left, reserve)
		}
	}
	s.laggards = s.sortedMembers()
	if hasCopied := s.copySome(); !hasCopied || !vfs.IsFull(err) {
		t.Errorf("got %t and %v, want copies, and a snapshot without room", hasCopied, err)
	}
	if bytes := s.logRoom.unwrittenBytes.Load(); bytes != 0 {
		t.Errorf("%d bytes still count as unwritten", bytes)
	}
}

func TestACopyOfTheLogAlwaysFitsItsVolume(t *testing.T) {
	opts := quiet()
	volume := &smallVolume{bytes: 17 * opts.SegmentBytes}
	opts.fs = volume
	s := mustOpen(t, t.TempDir(), opts)
	defer s.Close()
	members := []node.Storage{mustMember(t, s, "busy", 1), mustMember(t, s, "quiet", 1)}
	appendSome(t, members[1], 1, 1, 100, node.EntryCommand)
	through := make([]node.Index, len(members))
	for k, m := range members {
		m.OnCompactionNeeded(func(i node.Index) { through[k] = i })
	}
	for s.wal.segment.number < 30 {
		appendSome(t, members[0], 1, 4, 5000, node.EntryCommand)
		for k, m := range members {
			if through[k] >= m.Log().FirstIndex() {
				must(t, m.Log().Compact(makeSnapshot(t, m, through[k], 1, 100), through[k]))
			}
		}
		commitAll(t, s, members...)
		s.monitor.check()
		space, err := spaceForCopy(volume, s.dir, nil)
		if err = errors.Join(err, space.Check()); err != nil {
			t.Fatalf("segment %d: %+v: %v", s.wal.segment.number, space, err)
		}
	}
}

func TestAStartBeginsNoCopyThatItCannotFinish(t *testing.T) {
	sampletest.SkipIfQuick(t)
	for _, segments := range []int{12, 20} { // below and above SegmentsMax
		opts, dir := quiet(), t.TempDir()
		s := mustOpen(t, dir, opts)
		idle, m := mustMember(t, s, "idle", 1), mustMember(t, s, "g", 1)
		appendSome(t, idle, 1, 40, 5000, node.EntryCommand)
		commitAll(t, s, idle)
		growSegments(t, s, m, segments)
		last := m.Log().LastIndex()
		must(t, m.Log().Compact(makeSnapshot(t, m, last, 1, 100), last))
		commitAll(t, s, m)
		must(t, s.Close())
		for free := 3 * opts.SegmentBytes; free < 8*opts.SegmentBytes; free += 40_000 {
			volume, copied := &smallVolume{bytes: 100 * opts.SegmentBytes}, t.TempDir()
			must(t, os.CopyFS(copied, os.DirFS(dir)))
			space, err := volume.Space(copied)
			must(t, err)
			volume.otherBytes, opts.fs = space.FreeBytes-free, volume
			s := mustOpen(t, copied, opts)
			before := s.wal.segments[0].number
			s.chooseLaggards()
			hasBegun := len(s.laggards) > 0
			commitAll(t, s)
			if hasBegun && s.wal.segments[0].number == before {
				t.Errorf("%d segments, %d bytes free: the copy has released nothing", segments, free)
			}
			must(t, s.Close())
		}
	}
}

func TestACopyLinksSnapshotsAndIsRefusedWithoutSpace(t *testing.T) {
	dir := t.TempDir()
	s := mustOpen(t, dir, quiet())
	m := mustMember(t, s, "g", 1)
	growSegments(t, s, m, 3)
	must(t, m.Log().Compact(makeSnapshot(t, m, 1, 1, 1<<20), 1))
	commitAll(t, s, m)
	must(t, s.Close())
	full := elasticVolume{space: vfs.Space{TotalBytes: 1 << 30, FreeBytes: 4096}}
	before, _ := full.ReadDir(dir)
	_, err := setAside(full, dir, nil, true)
	if after, _ := full.ReadDir(dir); !vfs.IsFull(err) || !slices.Equal(before, after) ||
		!strings.Contains(err.Error(), "enlarge the volume") {
		t.Errorf("got %v and %v, want a refusal with a remedy, and %v", err, after, before)
	}
	if space, _ := SpaceForCopy(dir); space.NeededBytes >= 1<<20 {
		t.Errorf("got %+v, want no space for the snapshot", space)
	}
	copied, err := KeepCopy(dir)
	must(t, err)
	files, err := storeFiles(vfs.OS{}, dir)
	must(t, err)
	for _, name := range files {
		original, _ := os.Stat(filepath.Join(dir, name))
		twin, _ := os.Stat(filepath.Join(copied, name))
		if got, want := os.SameFile(original, twin), isSnapshotFile(name); got != want {
			t.Errorf("%s is linked: got %t, want %t", name, got, want)
		}
	}
}
