package raftctl

import (
	"strings"
	"testing"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group/verdict"
)

func TestTheStatusNamesTheReleaseOfEachMember(t *testing.T) {
	members := []*raft.MemberInfo{{Id: 1}, {Id: 2}, {Id: 3}, {Id: 4}, {Id: 5}, {Id: 6}, {Id: 7}}
	answers := map[uint64]*raft.Status{
		1: {Id: 1, Leader: 1, Role: raft.Status_LEADER, Members: members, Release: "0.9"},
		2: {Id: 2, Priority: new(int32(0))},
		3: {Id: 3, Release: "0.9"},
		4: {Id: 4},
		6: {Id: 6, Priority: new(int32(0)), Release: "0.5-dev"},
		7: {Id: 7, Release: "0.10"},
	}
	out := &printer{}
	_ = new(statusCommand).describe(out, verdict.NewGroup(answers[1], answers)) // any verdict
	const want = "releases of raftactor: 0.3 or earlier (4), 0.4 (2), 0.5 (6), 0.9 (1, 3), " +
		"0.10 (7)\n"
	if text := out.buf.String(); !strings.Contains(text, want) {
		t.Errorf("got %q, want %q", text, want)
	}
}
