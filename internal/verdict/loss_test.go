package verdict

import (
	"strings"
	"testing"

	raft "example.com/raftactor/actor"
)

func TestRecoveryIsAdvisedOnlyWithProof(t *testing.T) {
	var members []*raft.MemberInfo
	for id := uint64(1); id <= 3; id++ {
		members = append(members, &raft.MemberInfo{
			Id: id, Voter: true, Incarnation: 1, Contact: raft.MemberInfo_REACHABLE,
		})
	}
	outdated := []*raft.Problem{{Kind: raft.Problem_STORAGE_OUTDATED}}
	for want, statuses := range map[string][]*raft.Status{
		"2 or 3, or repair the network": {{Incarnation: 1}},
		"Member 2 leads":                {{Incarnation: 1, Leader: 2}},
		"1 or 3, or repair the network": {{Incarnation: 2}, {Incarnation: 1}},
		"see raftctl recover":           {{Incarnation: 1}, {Incarnation: 2}, {Incarnation: 2}},
		"The group works": {
			{Incarnation: 1, Role: raft.Status_LEADER},
			{Incarnation: 1, Problems: outdated},
			{Incarnation: 1, Problems: outdated},
		},
	} {
		answers := map[uint64]*raft.Status{}
		for i, s := range statuses {
			s.Id, s.Members = uint64(i+1), members
			answers[s.Id] = s
		}
		v := NewGroup(statuses[0], answers).Verdict()
		got := v.Title + " " + v.Reason
		if !strings.Contains(got, want) ||
			strings.Contains(got, "recover") != strings.Contains(want, "recover") {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
