package status

import (
	"strings"
	"testing"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group/verdict"
)

func TestTheStatusShowsTheProgressOfASnapshot(t *testing.T) {
	leader := &raft.Status{
		Id: 1, Leader: 1, Role: raft.Status_LEADER,
		Members: []*raft.MemberInfo{{Id: 1, Voter: true}, {Id: 2}},
		Transfers: []*raft.SnapshotTransfer{
			{From: 1, To: 2, ReceivedBytes: 1 << 19, TotalBytes: 3 << 20},
		},
	}
	out := newPrinter()
	g := verdict.NewGroup(leader, map[uint64]*raft.Status{1: leader})
	_ = new(Show).describe(out, g) // the verdict does not matter
	const want = "member 1 has sent 0.5 of 3.0 MiB of a snapshot to member 2"
	if text := printed(out); !strings.Contains(text, want) {
		t.Errorf("got %q, want %q", text, want)
	}
}
