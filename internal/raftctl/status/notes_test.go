package status

import (
	"strings"
	"testing"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group/verdict"
	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/internal/raftctl/dial"
)

// groupWithNote returns a healthy group of one member, which has a note.
func groupWithNote(name, address, note string) dial.GroupStatus {
	s := &raft.Status{
		Group: name, Id: 1, GroupId: 7, Role: raft.Status_LEADER, Leader: 1, Address: address,
		Members: []*raft.MemberInfo{{Id: 1, Voter: true, Contact: raft.MemberInfo_REACHABLE}},
		Notes:   []string{note}, Release: raftstatus.Release,
	}
	return dial.GroupStatus{Name: name, Group: verdict.NewGroup(s, map[uint64]*raft.Status{1: s})}
}

func TestANoteIsShownAndFailsNothing(t *testing.T) {
	g, out := groupWithNote("bank", "db1:7001", "memory is short"), newPrinter()
	if err := new(Show).describe(out, g.Group); err != nil {
		t.Errorf("status: got %v, want no error", err)
	}
	if want := "member 1: note: memory is short\n"; !strings.Contains(printed(out), want) {
		t.Errorf("got %q, want the line %q", printed(out), want)
	}
	if err := (goal{Wait: true}).check(g, nil); err != nil || g.Verdict().Level != "good" {
		t.Errorf("got %v and the level %s, want no error and good", err, g.Verdict().Level)
	}
}

func TestTheNoteOfAProcessIsShownOnceForAllItsGroups(t *testing.T) {
	out := newPrinter()
	printNotesOfAll(out, []dial.GroupStatus{
		groupWithNote("a", "db2:7001", "memory is short"),
		groupWithNote("b", "db2:7001", "memory is short"),
		groupWithNote("c", "db1:7001", "memory is short"),
	})
	const want = "\ndb1:7001, group \"c\": note: memory is short\n" +
		"db2:7001, 2 groups: note: memory is short\n"
	if got := printed(out); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
