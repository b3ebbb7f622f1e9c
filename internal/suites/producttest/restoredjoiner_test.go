package producttest

import (
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/harness/sampletest"
	"example.com/raftactor/internal/resources"
	"example.com/raftactor/internal/resources/rescue"
	"example.com/raftactor/persist"
)

// recover makes a stopped member the only one of a new group.
func (f *fleet) recover(k int) {
	survivor := rescue.Survivor{
		Dir:        f.options[k].Dir,
		MemberName: persist.MemberName{Group: "sum", ID: raft.ID(f.options[k].ID)},
	}
	f.must(rescue.Recover([]rescue.Survivor{survivor}, func() {}))
}

func TestARestoredJoinerReportsFoundersThatDoNotFindIt(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		f := newFleet(t, 4)
		for k := range f.options {
			f.options[k].Join = f.options[0].Address
		}
		f.options[3].Founders = ""
		f.start(0, 1, 2, 3)
		addAll(t, f.values[3], 42)
		dir := restore(t, f.values[3], 4)
		f.wipe(0, 1, 2, 3)
		f.options[3].Dir = dir
		f.start(3)
		time.Sleep(time.Minute)
		f.must(f.values[3].Health(t.Context()))
		f.start(0, 1, 2)
		f.await(3, "reports the empty group", reports(raft.Problem_GROUP_CONFLICT))

		f.wipe(0, 1, 2)
		for k := range 3 {
			f.options[k].Join = f.options[3].Address
		}
		f.start(0, 1, 2)
		f.expectTotal(0, 42)
		f.await(3, "has no problem", func(s *raft.Status) bool { return len(s.Problems) == 0 })
	})
}

// At a new address, the member does not supersede the old group.
func TestARecoveredJoinerReportsItsOldGroupOnceThatServesAgain(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		f := newFleet(t, 4)
		o := &f.options[3]
		o.Founders, o.Join = "", f.options[0].Address
		f.start(0, 1, 2, 3)
		closeSums(t, f.values[1:]...)
		f.recover(3)
		o.Address = freeAddress(t)
		f.start(3)
		time.Sleep(10 * time.Second)
		f.must(f.values[3].Health(t.Context()))
		f.start(1, 2)
		f.await(3, "reports the old group", reports(raft.Problem_GROUP_CONFLICT))
	})
}

func TestAJoinerWithoutAnIDTakesThatOfItsRestoredDirectory(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		f := newFleet(t, 4)
		o := &f.options[3]
		o.ID, o.Founders, o.Join = 0, "", f.options[0].Address
		f.start(0, 1, 2)
		f.start(3)
		addAll(t, f.values[3], 42)
		id := raft.ID(f.status(3).Id)
		early, late := restore(t, f.values[3], id), restore(t, f.values[3], id)
		f.wipe(3)
		o.Dir = early
		_, err := raftactor.Open(newSystem(t), "sum", *o, addUp)
		if !errors.Is(err, raft.ErrFounding) {
			t.Fatalf("beside the old group: got %v, want %v", err, raft.ErrFounding)
		}
		f.expectTotal(0, 42)

		f.wipe(0, 1, 2)
		o.Dir = late
		f.start(3)
		addAll(t, f.values[3], 1)
		f.must(f.values[3].Close(t.Context()))
		f.start(3)
		f.start(0, 1, 2)
		f.expectTotal(0, 43)
	})
}

func TestAJoinerRefusesDataThatWasRestoredForAnotherMember(t *testing.T) {
	simulate(t, func(t *testing.T) {
		f := newFleet(t, 4)
		f.start(0, 1, 2)
		o := f.options[3]
		o.Dir = restore(t, f.values[0], 1)
		f.wipe(0, 1, 2)
		for _, o.ID = range []uint64{0, 4} {
			v, err := raftactor.Open(newSystem(t), "sum", o, addUp)
			if err == nil {
				v.Close(t.Context())
			}
			if !strings.Contains(fmt.Sprint(err), "restored or recovered as member 1") {
				t.Errorf("with the ID %d: got %v, want an error about member 1", o.ID, err)
			}
		}
	})
}

func TestARecoveredJoinerKeepsAFoundersIDWithWhichItHasJoined(t *testing.T) {
	sampletest.SkipIfQuick(t)
	simulate(t, func(t *testing.T) {
		f := newFleet(t, 3)
		f.start(0, 1, 2)
		addAll(t, f.values[0], 42)
		f.wipe(2)
		o := &f.options[2]
		o.Founders, o.Join = "", f.options[0].Address
		f.start(2)
		closeSums(t, f.values...)
		f.recover(2)
		o.ID, o.Founders, o.Address = 0, f.options[0].Founders, freeAddress(t)
		f.start(2)
		f.expectTotal(2, 42)
	})
}

// A crash or a full disk could leave the file empty, and no other member knows the ID.
func TestARecoveredJoinerDoesNotRewriteItsID(t *testing.T) {
	simulate(t, func(t *testing.T) {
		f := newFleet(t, 4)
		o := &f.options[3]
		o.Founders, o.Join = "", f.options[0].Address
		f.start(0, 1, 2, 3)
		closeSums(t, f.values...)
		f.recover(3)
		file, written := resources.IDFile(o.Dir, "sum"), time.Unix(1000, 0)
		f.must(os.Chtimes(file, written, written))
		f.start(3)
		info, err := os.Stat(file)
		f.must(err)
		if !info.ModTime().Equal(written) {
			t.Errorf("%s was written again", file)
		}
	})
}
