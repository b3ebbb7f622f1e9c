package raftctl

import (
	"slices"
	"testing"

	"example.com/raftactor/internal/verdict"
	"example.com/raftactor/raftpb"
)

func TestADrainDoubtsAMemberOfAnOlderReleaseThatAppliesNothing(t *testing.T) {
	var members []*raftpb.MemberInfo
	answers := map[uint64]*raftpb.Status{}
	for k, address := range []string{"a", "b", "c"} {
		id := uint64(k + 1)
		members = append(members, &raftpb.MemberInfo{
			Id: id, Address: address, Voter: true, Contact: raftpb.MemberInfo_REACHABLE,
		})
		answers[id] = &raftpb.Status{Id: id, Address: address, Leader: 3, AppliedIndex: 9}
	}
	answers[3].Role, answers[3].Members = raftpb.Status_LEADER, members
	g, older := verdict.NewGroup(answers[1], answers), answers[2]
	if older.AppliedIndex = 8; !awaitsMachines(g, 9) {
		t.Error("the drain does not wait for the member")
	}
	older.Problems = []*raftpb.Problem{{Kind: raftpb.Problem_MACHINE_STALLED}}
	if got := hangingCandidates(g); !slices.Equal(got, []string{"b"}) {
		t.Errorf("got %q, want a warning of the member", got)
	}
	if older.Priority = new(int32); hangingCandidates(g) != nil {
		t.Error("got a warning of a member that knows that it is unfit")
	}
}
