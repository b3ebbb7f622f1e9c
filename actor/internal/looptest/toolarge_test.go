package looptest_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"example.com/raftactor/internal/harness/actortest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// Another member, or a later attempt, would have the same answer.
func TestAFollowerRejectsACommandThatItCannotForward(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Network.CarriesUpTo(1000)
	in := f.Ask(f.Others(leader)[0], &raftpb.Propose{Command: make([]byte, 1100)})
	f.Settle()
	f.Rejected(in, raftpb.Code_TOO_LARGE, raftpb.Outcome_NOT_APPLIED)
	f.Ask(f.Others(leader)[0], &raftpb.Propose{Command: make([]byte, 1000)})
	f.Settle()
	if got := len(f.Machines[leader].All()); got != 1 {
		t.Errorf("%d commands were applied, want 1", got)
	}
}

func TestTheStatusNamesAnEntryThatCannotBeSent(t *testing.T) {
	f, leader := actortest.NewGroup(t)
	f.Network.CarriesUpTo(1000)
	f.Ask(leader, &raftpb.Propose{Command: make([]byte, 1100)})
	f.Ask(leader, &raftpb.Propose{Command: []byte("behind it")})
	f.Pass(3)
	entry := fmt.Sprintf("entry %d", f.Status(leader).LastIndex-1)
	found := func(id node.ID) (members []uint64) {
		for _, p := range f.Status(id).Problems {
			if p.Kind == raftpb.Problem_ENTRY_TOO_LARGE {
				members = append(members, p.Member)
				if !strings.Contains(p.Detail, entry) {
					t.Errorf("got %q, want %q in it", p.Detail, entry)
				}
			}
		}
		return members
	}
	others := f.Others(leader)
	want := []uint64{uint64(others[0]), uint64(others[1])}
	if got := found(leader); !slices.Equal(got, want) {
		t.Errorf("the leader names members %v, want %v", got, want)
	}
	if got := found(others[0]); len(got) > 0 {
		t.Errorf("a follower names members %v", got)
	}
	f.Network.Fault = nil // the limit was raised
	f.Until("all have applied both", func() bool {
		return len(f.CommandsOf(others[0])) == 2 && len(f.CommandsOf(others[1])) == 2
	})
	f.Pass(1)
	if got := found(leader); len(got) > 0 {
		t.Errorf("the leader still names members %v", got)
	}
}
