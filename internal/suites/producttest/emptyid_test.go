package producttest

import (
	"os"
	"slices"
	"testing"

	"example.com/raftactor"
	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/resources"
	"example.com/raftactor/internal/resources/groupfile"
)

// Release 0.9 did not sync the file with the ID of a member that has joined. After a power cut, the
// file is empty, or has zeros.

// newJoinedFleet returns the options of a founder and two members that join it without an ID.
func newJoinedFleet(t *testing.T) *fleet {
	f := newFleet(t, 3)
	for k := range f.options {
		o := &f.options[k]
		o.ID, o.Founders, o.Join = 0, "", f.options[0].Address
	}
	f.options[0].Founders, f.options[0].Join = "1="+f.options[0].Address, ""
	return f
}

func (f *fleet) loseID(k int, text string) {
	f.must(os.WriteFile(resources.IDFile(f.options[k].Dir, "sum"), []byte(text), 0o600))
}

func (f *fleet) awaitVoters(count int) {
	f.Helper()
	for k := range count {
		f.await(k, "has all voters", func(s *raft.Status) bool {
			return len(s.Members) == count &&
				!slices.ContainsFunc(s.Members, func(m *raft.MemberInfo) bool { return !m.Voter })
		})
	}
}

func TestAQuorumWhoseIDFilesAreBlankOpensWithoutItsContact(t *testing.T) {
	simulate(t, func(t *testing.T) {
		f := newJoinedFleet(t)
		f.start(0, 1, 2)
		f.awaitVoters(3)
		add(t, f.values[0], 5)
		id := f.status(1).Id
		closeSums(t, f.values...)
		f.loseID(1, "")
		f.loseID(2, "\x00\x00\x00\x00")
		f.start(1, 2)
		f.expectTotal(1, 5)
		if got := groupfile.ReadID(f.options[1].Dir, "sum"); got != id {
			t.Errorf("got the ID %d in the file, want %d", got, id)
		}
	})
}

func TestAMovedMemberWhoseIDFileIsEmptyDoesNotJoinAgain(t *testing.T) {
	simulate(t, func(t *testing.T) {
		f := newJoinedFleet(t)
		f.start(0, 1, 2)
		f.awaitVoters(3)
		id := f.status(2).Id
		closeSums(t, f.values[2])
		f.loseID(2, "")
		f.options[2].Address = freeAddress(t)
		f.start(2)
		if got := f.status(2).Id; got != id {
			t.Errorf("got the ID %d, want %d", got, id)
		}
	})
}

func TestAnEmptyIDFileDoesNotReviveTheGroupOfAHostThatRanAlone(t *testing.T) {
	simulate(t, func(t *testing.T) {
		f := newJoinedFleet(t)
		o := raftactor.Options{Dir: f.options[1].Dir}
		alone := closing(t)(raftactor.Open(newSystem(t), "sum", o, addUp))
		add(t, alone, 100)
		closeSums(t, alone)
		f.loseID(1, "")
		f.start(0, 1)
		add(t, f.values[0], 5)
		f.expectTotal(1, 5)
	})
}
