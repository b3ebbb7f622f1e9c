package member

import (
	"testing"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/engine/raftstatus"
)

func TestAMemberVotesBesideALostVoterOnlyUnderAnOlderLeader(t *testing.T) {
	for release, want := range map[string]bool{"": true, "0.5-dev": false, raftstatus.Release: false} {
		err := checkVoteUnder(&raft.Status{
			Id: 1, Role: raft.Status_LEADER, Release: release,
			Members: []*raft.MemberInfo{
				{Id: 1, Voter: true, Contact: raft.MemberInfo_REACHABLE},
				{Id: 2, Voter: true, Contact: raft.MemberInfo_REACHABLE},
				{Id: 3, Voter: true, Contact: raft.MemberInfo_UNREACHABLE},
			},
		})
		if (err == nil) != want {
			t.Errorf("release %q: got %v, want a vote: %t", release, err, want)
		}
	}
}
