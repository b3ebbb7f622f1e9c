package manage

import (
	"testing"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group/verdict"
	"example.com/raftactor/raftpb"
)

// threeVoters returns the statuses of the members 1 to 3, at "a" to "c". Member 3 leads.
func threeVoters() map[uint64]*raftpb.Status {
	var members []*raftpb.MemberInfo
	answers := map[uint64]*raftpb.Status{}
	for k, address := range []string{"a", "b", "c"} {
		id := uint64(k + 1)
		members = append(members, &raftpb.MemberInfo{
			Id: id, Address: address, Voter: true, Contact: raftpb.MemberInfo_REACHABLE,
		})
		answers[id] = &raftpb.Status{Id: id, Address: address, Leader: 3}
	}
	answers[3].Role, answers[3].Members = raftpb.Status_LEADER, members
	return answers
}

// checkDeniedStop checks the stop of member 1.
func checkDeniedStop(t *testing.T, answers map[uint64]*raftpb.Status) stopCheck {
	t.Helper()
	deny := func() (raftpb.StopChecked_Lack, error) { return 0, raft.ErrDenied }
	check, isFinal := checkStopOf(verdict.NewGroup(answers[1], answers), deny)
	if !isFinal {
		t.Error("raftctl would ask the leader again")
	}
	return check
}

func TestADrainCountsOnlyVotersThatAnswerIfItsCheckIsDenied(t *testing.T) {
	answers := threeVoters()
	if got := checkDeniedStop(t, answers); got.describeLack() != "" || got.isUnknown {
		t.Errorf("got %+v, want no warning", got)
	}
	delete(answers, 2) // the leader has not noticed the loss
	if got := checkDeniedStop(t, answers).describeLack(); got != "no quorum" {
		t.Errorf("got %q, want no majority", got)
	}
}
