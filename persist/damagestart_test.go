package persist

import (
	"errors"
	"path/filepath"
	"testing"

	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/format"
	"example.com/raftactor/persist/internal/simfs"
)

// A past is a way in which a store came to the segment that it writes to.
type past struct {
	name string
	// live fills a store on a disk, and returns the disk as the process leaves it.
	live func(t *testing.T, disk *simfs.FS) *simfs.FS
}

// pasts are stores whose newest segment holds something that was acknowledged.
var pasts = []past{
	{"in its first segment", func(t *testing.T, disk *simfs.FS) *simfs.FS {
		s := mustOpen(t, storeDir, onDisk(disk, 1))
		acknowledge(t, s, 3)
		return disk.Kill()
	}},
	{"rotated", func(t *testing.T, disk *simfs.FS) *simfs.FS {
		s := mustOpen(t, storeDir, onDisk(disk, 1))
		growSegments(t, s, acknowledge(t, s, 3), 3)
		return disk.Kill()
	}},
	{"rotated and released", func(t *testing.T, disk *simfs.FS) *simfs.FS {
		s := mustOpen(t, storeDir, onDisk(disk, 1))
		m := acknowledge(t, s, 3)
		growSegments(t, s, m, 3)
		last := m.Log().LastIndex()
		must(t, m.Log().Compact(makeSnapshot(t, m, last, 1, 100), last))
		commitAll(t, s, m)
		if len(s.wal.segments) != 1 {
			t.Fatalf("there are %d segments, want 1", len(s.wal.segments))
		}
		return disk.Kill()
	}},
	{"opened again", func(t *testing.T, disk *simfs.FS) *simfs.FS {
		s := mustOpen(t, storeDir, onDisk(disk, 1))
		must(t, acknowledge(t, s, 3).Close())
		must(t, s.Close())
		disk = disk.Kill()
		acknowledge(t, mustOpen(t, storeDir, onDisk(disk, 2)), 1)
		return disk.Kill()
	}},
	{"opened again after a kill", func(t *testing.T, disk *simfs.FS) *simfs.FS {
		acknowledge(t, mustOpen(t, storeDir, onDisk(disk, 1)), 3)
		disk = disk.Kill()
		mustOpen(t, storeDir, onDisk(disk, 2)) // the newest entries may be here only
		return disk.Kill()
	}},
}

// acknowledge has a member vote and append entries, one batch each.
func acknowledge(t *testing.T, s *Store, batches int) node.Storage {
	t.Helper()
	m := mustMember(t, s, "g", 1)
	must(t, m.Log().SetHardState(node.HardState{Term: 9, Vote: 2, VoteIncarnation: 5}))
	for range batches {
		appendSome(t, m, 1, 1, 100, node.EntryCommand)
		commitAll(t, s, m)
	}
	return m
}

// newestSegment is the path of the segment with the highest number.
func newestSegment(t *testing.T, disk *simfs.FS) string {
	t.Helper()
	names, err := disk.ReadDir(storeDir)
	must(t, err)
	newest := ""
	for _, name := range names {
		if _, ok := format.ParseSegmentName(name); ok {
			newest = name
		}
	}
	return filepath.Join(storeDir, newest)
}

// isRefused wants Open to refuse a store as damaged and to change nothing, and the inspection to
// report the same.
func isRefused(t *testing.T, disk *simfs.FS) {
	t.Helper()
	before := disk.Kill()
	_, err := Open(storeDir, onDisk(disk, 7))
	var damage *DamageError
	if !errors.As(err, &damage) {
		t.Errorf("Open: got %v, want a *DamageError", err)
		return
	}
	sameFiles(t, before, disk)
	found, err := inspect(disk, storeDir)
	if err != nil || found.OK() || found.Damage[0].File != damage.File || found.Damage[0].Offset != damage.Offset {
		t.Errorf("the inspection: got %+v, %v, want %v", found, err, damage)
	}
}

// inEachLife damages the newest segment of each kind of store, on a machine that goes on and on one
// that has been restarted.
func inEachLife(t *testing.T, damages map[string]func(t *testing.T, disk *simfs.FS, newest string)) {
	for _, l := range pasts {
		for name, damage := range damages {
			for boot, restart := range map[string]func(*simfs.FS) *simfs.FS{
				"running":   (*simfs.FS).Kill,
				"restarted": func(disk *simfs.FS) *simfs.FS { return disk.PowerLoss(simfs.Everything(simfs.Newest)) },
			} {
				t.Run(l.name+"/"+name+"/"+boot, func(t *testing.T) {
					disk := l.live(t, simfs.New())
					damage(t, disk, newestSegment(t, disk))
					isRefused(t, restart(disk))
				})
			}
		}
	}
}

// overwriteStart puts the same byte into all of the start of a file.
func overwriteStart(value byte, bytes int) func(*testing.T, *simfs.FS, string) {
	return func(t *testing.T, disk *simfs.FS, name string) {
		content := disk.Content(name)
		for i := range content[:bytes] {
			content[i] = value
		}
		write(t, disk, name, content)
	}
}

func TestDamageToTheStartOfTheNewestSegmentIsRefused(t *testing.T) {
	inEachLife(t, map[string]func(*testing.T, *simfs.FS, string){
		"header zeroed":                            overwriteStart(0, format.BlockBytes),
		"header and opening batch zeroed":          overwriteStart(0, 2*format.BlockBytes),
		"header and opening batch are other bytes": overwriteStart(0xa5, 2*format.BlockBytes),
		"opening batch zeroed": func(t *testing.T, disk *simfs.FS, name string) {
			for at := int64(format.BlockBytes); at < 2*format.BlockBytes; at += simfs.SectorBytes {
				must(t, disk.Zero(name, at, simfs.SectorBytes))
			}
		},
	})
}

func TestTheLossOfTheNewestSegmentIsRefused(t *testing.T) {
	lost := map[string]func(*testing.T, *simfs.FS, string){
		"removed": func(t *testing.T, disk *simfs.FS, name string) { must(t, disk.Remove(name)) },
		"zeroed":  func(t *testing.T, disk *simfs.FS, name string) { clearFile(t, disk, name) },
		"empty":   func(t *testing.T, disk *simfs.FS, name string) { write(t, disk, name, nil) },
		"replaced by the first segment of another store": func(t *testing.T, disk *simfs.FS, name string) {
			other := simfs.New()
			acknowledge(t, mustOpen(t, storeDir, onDisk(other, 99)), 3)
			write(t, disk, name, other.Content(newestSegment(t, other)))
		},
	}
	inEachLife(t, lost)
}

// clearFile fills a file with zeros.
func clearFile(t *testing.T, disk *simfs.FS, name string) {
	t.Helper()
	write(t, disk, name, make([]byte, len(disk.Content(name))))
}

// An earlier copy of the segment lacks later acknowledged writes.
func TestAnEarlierSegmentInThePlaceOfTheNewestIsRefused(t *testing.T) {
	disk := simfs.New()
	s := mustOpen(t, storeDir, onDisk(disk, 1))
	m := acknowledge(t, s, 3)
	first := disk.Content(newestSegment(t, disk))
	growSegments(t, s, m, 4)
	last := m.Log().LastIndex()
	must(t, m.Log().Compact(makeSnapshot(t, m, last-3, 1, 100), last-3))
	commitAll(t, s, m)
	if s.wal.segments[0].number == 1 {
		t.Fatal("the first segment is still there")
	}
	disk = disk.Kill()
	write(t, disk, newestSegment(t, disk), first)
	isRefused(t, disk)
}

func TestSnapshotsWithoutALogAreRefused(t *testing.T) {
	disk := pasts[2].live(t, simfs.New())
	grown := mustOpen(t, storeDir, onDisk(disk, 2))
	growSegments(t, grown, mustMember(t, grown, "g", 1), 3)
	disk = disk.Kill()
	for {
		name := newestSegment(t, disk)
		if name == storeDir {
			break
		}
		must(t, disk.Remove(name))
	}
	isRefused(t, disk)
	_, err := Open(storeDir, onDisk(disk, 3))
	isDamage(t, err, "*.wal")
}
