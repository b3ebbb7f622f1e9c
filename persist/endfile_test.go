package persist

import (
	"bytes"
	"encoding/binary"
	"errors"
	"path/filepath"
	"testing"
	"testing/synctest"
	"time"

	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/format"
	"example.com/raftactor/persist/internal/replay/replaytest"
	"example.com/raftactor/persist/internal/simfs"
)

var endPath = filepath.Join(storeDir, format.EndName)

// stops are the ways in which a store ends after which its end file is exact.
var stops = map[string]func(*testing.T, *Store, *simfs.FS) *simfs.FS{
	"killed": func(_ *testing.T, _ *Store, disk *simfs.FS) *simfs.FS { return disk.Kill() },
	"closed": func(t *testing.T, s *Store, disk *simfs.FS) *simfs.FS {
		must(t, s.Close())
		return disk.Kill()
	},
	"closed before a power loss": func(t *testing.T, s *Store, disk *simfs.FS) *simfs.FS {
		must(t, s.Close())
		return disk.PowerLoss(simfs.Everything(simfs.Garbage))
	},
}

// harms each damage a file from an offset to its end.
var harms = map[string]func(t *testing.T, disk *simfs.FS, name string, from int64){
	"zeroed":  func(t *testing.T, disk *simfs.FS, name string, from int64) { cover(t, disk, name, from, "\x00") },
	"foreign": func(t *testing.T, disk *simfs.FS, name string, from int64) { cover(t, disk, name, from, "not ours") },
	"cut": func(t *testing.T, disk *simfs.FS, name string, from int64) {
		write(t, disk, name, disk.Content(name)[:from])
	},
	"missing": func(t *testing.T, disk *simfs.FS, name string, _ int64) { must(t, disk.Remove(name)) },
}

func cover(t *testing.T, disk *simfs.FS, name string, from int64, pattern string) {
	content := disk.Content(name)
	copy(content[from:], bytes.Repeat([]byte(pattern), len(content)))
	write(t, disk, name, content)
}

// voted returns a store whose last acknowledged batch has only a vote, and the offset of that batch.
func voted(t *testing.T, disk *simfs.FS) (s *Store, last int64) {
	s = mustOpen(t, storeDir, onDisk(disk, 1))
	m := acknowledge(t, s, 2)
	last = s.wal.offset
	must(t, m.Log().SetHardState(node.HardState{Term: 10, Vote: 3, VoteIncarnation: 6}))
	commitAll(t, s, m)
	return s, last
}

func TestALogWithoutItsAcknowledgedEndIsRefused(t *testing.T) {
	for stopName, stop := range stops {
		for harmName, harm := range harms {
			t.Run(stopName+"/"+harmName, func(t *testing.T) {
				disk := simfs.New()
				s, last := voted(t, disk)
				stopped := stop(t, s, disk)
				for block := int64(0); block <= last; block += format.BlockBytes {
					for _, from := range []int64{block, block + 20, block + format.BatchHeaderBytes} {
						disk := stopped.Kill()
						harm(t, disk, newestSegment(t, disk), from)
						isRefused(t, disk)
					}
				}
			})
		}
	}
}

func TestAnOlderCopyOfTheNewestSegmentIsRefused(t *testing.T) {
	disk := simfs.New()
	s, _ := voted(t, disk)
	older := disk.Content(newestSegment(t, disk))
	must(t, s.BindCluster("later"))
	disk = disk.Kill()
	write(t, disk, newestSegment(t, disk), older)
	isRefused(t, disk)
}

func TestTheLossOfTheNewestSegmentAndOfItsMentionIsRefused(t *testing.T) {
	disk := simfs.New()
	s := mustOpen(t, storeDir, onDisk(disk, 1))
	growSegments(t, s, acknowledge(t, s, 3), 2)
	disk = disk.Kill()
	lost := newestSegment(t, disk)
	must(t, disk.Remove(lost))
	before := newestSegment(t, disk)
	successor := bytes.LastIndex(disk.Content(before), []byte("RBAT"))
	harms["zeroed"](t, disk, before, int64(successor))
	_, err := Open(storeDir, onDisk(disk, 2))
	isDamage(t, err, filepath.Base(lost))
}

// The unproven batch may never have been acknowledged, but the next store acknowledges it.
func TestARepeatedBatchIsRecorded(t *testing.T) {
	disk := simfs.New()
	s, _ := voted(t, disk)
	older := disk.Content(endPath)
	must(t, s.BindCluster("later"))
	disk = disk.Kill()
	write(t, disk, endPath, older)
	s = mustOpen(t, storeDir, onDisk(disk, 2))
	end, err := format.ParseEnd(disk.Content(endPath)[format.EndOffset:])
	if must(t, err); end.Segment != 2 || end.Sequence != s.wal.position.Sequence {
		t.Errorf("got %+v, want batch %d in segment 2", end, s.wal.position.Sequence)
	}
}

// Otherwise damage to both files would be silent.
func TestALogWithoutARecordOfItsEndIsRefused(t *testing.T) {
	for stopName, stop := range stops {
		for harmName, harm := range harms {
			t.Run(stopName+"/"+harmName, func(t *testing.T) {
				disk := simfs.New()
				s, _ := voted(t, disk)
				disk = stop(t, s, disk)
				harm(t, disk, endPath, 0)
				isRefused(t, disk)
				_, err := Open(storeDir, onDisk(disk, 2))
				isDamage(t, err, format.EndName, MemberName{Group: "g", ID: 1})
			})
		}
	}
}

func TestTheEndFileOfAnotherStoreIsRefused(t *testing.T) {
	disk, other := simfs.New(), simfs.New()
	voted(t, disk)
	mustOpen(t, storeDir, onDisk(other, 99))
	disk = disk.Kill()
	write(t, disk, endPath, other.Content(endPath))
	isRefused(t, disk)
}

func TestOnlyAPowerLossMayTearBothCopiesOfTheEnd(t *testing.T) {
	disk := simfs.New()
	voted(t, disk)
	killed := disk.Kill()
	harms["foreign"](t, killed, endPath, format.EndOffset)
	isRefused(t, killed)

	restarted := disk.PowerLoss(simfs.Everything(simfs.Garbage))
	for seed := range uint64(2) { // the second time, the machine has been running
		s := mustOpen(t, storeDir, onDisk(restarted, seed+2))
		if got := mustMember(t, s, "g", 1).Log().HardState().Term; got != 10 {
			t.Errorf("got term %d, want 10", got)
		}
		restarted = restarted.Kill()
	}
}

func TestOneDamagedSectorOfTheEndFileChangesNothing(t *testing.T) {
	original := simfs.New()
	_, last := voted(t, original)
	for at := int64(0); at < format.EndFileBytes; at += simfs.SectorBytes {
		disk := original.Kill()
		must(t, disk.Flip(endPath, at+30, 2))
		shortened := disk.Kill()
		harms["zeroed"](t, shortened, newestSegment(t, shortened), last)
		isRefused(t, shortened)

		mustOpen(t, storeDir, onDisk(disk, 2)) // it replaces the record, so a power loss is harmless
		mustOpen(t, storeDir, onDisk(disk.PowerLoss(simfs.Everything(simfs.Garbage)), 3))
	}
}

func TestTheLossOfAWatermarkIsNoDamage(t *testing.T) {
	disk := simfs.New()
	s, last := voted(t, disk)
	disk = stops["closed"](t, s, disk)
	harms["foreign"](t, disk, newestSegment(t, disk), last+format.BlockBytes)
	mustOpen(t, storeDir, onDisk(disk, 2))
}

func TestAnEndFileOfANewerVersionIsNoDamage(t *testing.T) {
	disk := simfs.New()
	voted(t, disk)
	disk = disk.Kill()
	content := disk.Content(endPath)
	binary.LittleEndian.PutUint32(content[8:], format.Version+1)
	binary.LittleEndian.PutUint32(content[36:], format.Checksum(content[:36]))
	write(t, disk, endPath, content)
	if _, err := Open(storeDir, onDisk(disk, 2)); !errors.Is(err, ErrVersion) {
		t.Errorf("got %v, want ErrVersion", err)
	}
}

func TestTheEndFileIsDurableAfterASecond(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		disk := simfs.New()
		opts := onDisk(disk, 1)
		opts.synchronous = false
		s := mustOpen(t, storeDir, opts)
		defer s.Close()
		time.Sleep(endSyncInterval / 2)
		last, before := int64(2*format.BlockBytes), disk.Operations(simfs.Sync)
		must(t, s.BindCluster("acknowledged"))
		time.Sleep(endSyncInterval/2 + time.Millisecond)
		lost := disk.PowerLoss(simfs.CrashPoint{})
		harms["zeroed"](t, lost, newestSegment(t, lost), last)
		isRefused(t, lost)

		time.Sleep(time.Minute)
		if got := disk.Operations(simfs.Sync) - before; got != 3 {
			t.Errorf("got %d syncs, want those of the batch, the end file and the watermark", got)
		}
	})
}

func TestARepairOfTheEndLeavesNoMemberThatCouldVote(t *testing.T) {
	for name, file := range map[string]string{"log": format.SegmentName(1), "end file": format.EndName} {
		for harmName, harm := range harms {
			t.Run(name+"/"+harmName, func(t *testing.T) {
				disk := simfs.New()
				voted(t, disk)
				disk = disk.Kill()
				harm(t, disk, filepath.Join(storeDir, file), int64(len(disk.Content(endPath)))/2)
				aside, err := repair(storeDir, onDisk(disk, 2).withDefaults(), func(*RepairPlan) bool { return true })
				must(t, err)
				if names := mustOpen(t, storeDir, onDisk(disk, 3)).Members(); len(names) > 0 {
					t.Errorf("got the members %v, want none", names)
				}
				if found, err := inspect(disk, aside); err != nil || found.OK() {
					t.Errorf("the former files: got %+v, %v, want damage", found, err)
				}
			})
		}
	}
}

// An older release ignores the end file of an interrupted migration, and writes on.
func TestAnEndFileBesideALogOfVersion1IsReplaced(t *testing.T) {
	other := simfs.New()
	voted(t, other)
	for name, content := range map[string][]byte{"empty": nil, "of another store": other.Content(endPath)} {
		t.Run(name, func(t *testing.T) {
			b := replaytest.NewBuilder()
			b.Begin(1, 0, format.Position{})
			b.Write(format.AppendCluster(nil, "old"))
			disk := simfs.New()
			must(t, disk.MkdirAll(storeDir))
			b.Files[format.EndName] = content
			for file, content := range b.Files {
				f, err := disk.Create(filepath.Join(storeDir, file))
				must(t, errors.Join(err, f.Close()))
				write(t, disk, filepath.Join(storeDir, file), content)
			}
			if got := mustOpen(t, storeDir, onDisk(disk, 2)).clusterID(); got != "old" {
				t.Errorf("got cluster %q, want old", got)
			}
			disk = disk.Kill()
			must(t, disk.Remove(endPath))
			isRefused(t, disk)
		})
	}
}

// withoutBootID is a machine that cannot tell whether it has been restarted.
type withoutBootID struct{ *simfs.FS }

func (withoutBootID) BootID() string { return "" }

func TestAPowerLossMayTearTheEndOnAMachineWithoutABootID(t *testing.T) {
	disk := simfs.New()
	opts := onDisk(disk, 1)
	opts.fs = withoutBootID{disk}
	acknowledge(t, mustOpen(t, storeDir, opts), 1)
	opts.fs = withoutBootID{disk.PowerLoss(simfs.Everything(simfs.Garbage))}
	mustOpen(t, storeDir, opts)
}

func TestTheNewerCopyOfTheEndCounts(t *testing.T) {
	for _, stale := range []int{format.EndOffset, format.EndOffset + format.EndCopyBytes} {
		disk := simfs.New()
		s, _ := voted(t, disk)
		older, last := disk.Content(endPath), s.wal.offset
		must(t, s.BindCluster("later"))
		disk = disk.Kill()
		content := disk.Content(endPath)
		copy(content[stale:], older[stale:][:format.EndCopyBytes])
		write(t, disk, endPath, content)
		harms["zeroed"](t, disk, newestSegment(t, disk), last)
		isRefused(t, disk)
	}
}

func TestTheBatchAfterAWatermarkIsRecorded(t *testing.T) {
	disk := simfs.New()
	s, _ := voted(t, disk)
	s.writeWatermark()
	last := s.wal.offset
	must(t, s.BindCluster("later"))
	disk = disk.Kill()
	harms["zeroed"](t, disk, newestSegment(t, disk), last)
	isRefused(t, disk)
}
