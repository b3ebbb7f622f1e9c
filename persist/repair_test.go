package persist

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"syscall"
	"testing"

	"example.com/raftactor/persist/internal/simfs"
)

// repairAll repairs a store on a simulated disk.
func repairAll(disk *simfs.FS, dir string) (plan *RepairPlan, aside string, err error) {
	aside, err = repair(dir, onDisk(disk, specimenSeed), func(p *RepairPlan) bool {
		plan = p
		return true
	})
	return plan, aside, err
}

// checkRepair repairs a damaged store. It opens again, the kept members have all their data, the
// others have none, and all former files are in another directory.
func (sp *specimen) checkRepair(disk *simfs.FS) (*RepairPlan, error) {
	damaged := disk.Kill()
	plan, aside, err := repairAll(disk, sp.dir)
	if err != nil || plan == nil {
		return plan, err
	}
	files, err := storeFiles(damaged, sp.dir)
	if err != nil {
		return nil, err
	}
	for _, file := range files {
		content := damaged.Content(filepath.Join(sp.dir, file))
		if !bytes.Equal(content, disk.Content(filepath.Join(aside, file))) {
			return nil, fmt.Errorf("%s has no former %s", aside, file)
		}
	}
	for range 2 { // the second time, the segments of the repair are read
		s, err := Open(sp.dir, onDisk(disk, specimenSeed))
		if err != nil {
			return nil, err
		}
		got, err := readStore(s)
		if err := errors.Join(err, s.Close()); err != nil {
			return nil, err
		}
		want := map[MemberName]*contents{}
		for _, name := range plan.Kept {
			want[name] = sp.want[name]
		}
		if !equalStores(got, want) {
			return nil, fmt.Errorf("got %v, want %v with all data", s.Members(), plan.Kept)
		}
	}
	return plan, nil
}

func TestRepair(t *testing.T) {
	collectRarely(t)
	sp := newSpecimen(t, true)
	im := sp.images()
	lost := map[int]int{} // the numbers of repairs by those of lost members
	for _, file := range slices.Sorted(maps.Keys(sp.parts)) {
		cases := sp.cases(file)
		for i := 0; i < len(cases); i += 1 + len(cases)/20 {
			disk := im.take(cases[i].restarted)
			must(t, cases[i].do(disk, sp.dir))
			plan, err := sp.checkRepair(disk)
			if err != nil {
				t.Fatalf("%v: %v", cases[i], err)
			}
			if plan != nil {
				lost[len(plan.Lost)]++
			}
		}
	}
	t.Logf("repairs by number of lost members: %v", lost)
	if lost[1] == 0 || lost[len(sp.want)] == 0 {
		t.Error("want repairs that lose one member, and others that lose all")
	}
}

// An unreadable file is like a damaged one. A file without permission is not.
func TestRepairOfUnreadableFiles(t *testing.T) {
	sp := newSpecimen(t, true)
	for err, isRepaired := range map[error]bool{syscall.EIO: true, syscall.EACCES: false} {
		disk := sp.disk.Kill()
		name, _ := sp.want[MemberName{Group: "b", ID: 2}].snapshot.Handle.(string)
		disk.Inject(func(op simfs.Op) *simfs.Fault {
			if op.Kind == simfs.Read && filepath.Base(op.Name) == name {
				return &simfs.Fault{Err: err}
			}
			return nil
		})
		plan, _, got := repairAll(disk, sp.dir)
		if isRepaired && (got != nil || len(plan.Lost) != 1 || len(plan.Kept) != 2) {
			t.Errorf("%v: got %+v and %v, want member b/2 to be lost", err, plan, got)
		}
		if !isRepaired && (!errors.Is(got, err) || changes(disk) != 0) {
			t.Errorf("%v: got %v after %d changes", err, got, changes(disk))
		}
	}
}

// On a full disk, a repair changes nothing. Nor does it in a store that is in use.
func TestRepairThatIsImpossible(t *testing.T) {
	sp := newSpecimen(t, true)
	must(t, sp.disk.Flip(filepath.Join(sp.dir, "0000000000000002.wal"), 4200, 1))
	disk := sp.disk.Kill()
	files := disk.String()
	disk.SetLimit(usedOf(disk) + 50_000)
	if _, _, err := repairAll(disk, sp.dir); !errors.Is(err, syscall.ENOSPC) || disk.String() != files {
		t.Errorf("got %v, and the files %v, want %v", err, disk, files)
	}
	disk.SetLimit(0)
	locked, err := lock(disk, sp.dir)
	must(t, err)
	if _, _, err := repairAll(disk, sp.dir); !errors.Is(err, ErrLocked) || disk.String() != files {
		t.Errorf("got %v, and the files %v, want %v", err, disk, files)
	}
	must(t, locked.Close())
}

// Otherwise, members could found an empty group after an interrupted repair.
func TestRepairMarksTheStoreBeforeItMovesFiles(t *testing.T) {
	sp := newSpecimen(t, true)
	must(t, sp.disk.Flip(filepath.Join(sp.dir, "0000000000000002.wal"), 4200, 1))
	disk := sp.disk.Kill()
	disk.Inject(func(op simfs.Op) *simfs.Fault {
		if op.Kind == simfs.Rename {
			return &simfs.Fault{Err: syscall.EIO}
		}
		return nil
	})
	_, _, err := repairAll(disk, sp.dir)
	if names, _ := disk.ReadDir(sp.dir); err == nil || !slices.Contains(names, RepairedFile) {
		t.Errorf("got %v and the files %v", err, names)
	}
}
