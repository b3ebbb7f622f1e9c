package raftstatus

import (
	"slices"
	"testing"

	"example.com/raftactor/raftpb"
)

// leaderOf returns the status of member 1, which leads and reaches the others unless they have a
// contact. The others are voters with the IDs from 2 on.
func leaderOf(others ...*raftpb.MemberInfo) *raftpb.Status {
	members := append([]*raftpb.MemberInfo{{}}, others...)
	for k, m := range members {
		m.Id, m.Voter = uint64(k+1), true
		if m.Contact == raftpb.MemberInfo_CONTACT_UNSPECIFIED {
			m.Contact = raftpb.MemberInfo_REACHABLE
		}
	}
	return &raftpb.Status{Id: 1, Role: raftpb.Status_LEADER, Members: members}
}

func reporting(kind raftpb.Problem_Kind) *raftpb.Status {
	return &raftpb.Status{Problems: []*raftpb.Problem{{Kind: kind}}}
}

func expectOrder(t *testing.T, r Ranking, want ...uint64) {
	t.Helper()
	var got []uint64
	for _, m := range r {
		got = append(got, m.Id)
	}
	if !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

func TestMembersRankByFaultAndThenByLag(t *testing.T) {
	leader := leaderOf(
		&raftpb.MemberInfo{Contact: raftpb.MemberInfo_UNREACHABLE},
		&raftpb.MemberInfo{DiskStalled: true},
		&raftpb.MemberInfo{},
		&raftpb.MemberInfo{State: raftpb.MemberInfo_SNAPSHOT},
		&raftpb.MemberInfo{LogBehind: true},
		&raftpb.MemberInfo{MachineStalled: true},
		&raftpb.MemberInfo{Distant: true},
		&raftpb.MemberInfo{DisconnectedVoters: 1},
		&raftpb.MemberInfo{Lag: 9},
		&raftpb.MemberInfo{Lag: 1},
	)
	answers := map[uint64]*raftpb.Status{4: reporting(raftpb.Problem_DISK_FULL)}
	expectOrder(t, Rank(leader, answers), 1, 11, 10, 9, 8, 7, 6, 5, 4, 3, 2)
}

func TestAConfirmedRollBelievesOnlyAnswersOfRunningMembers(t *testing.T) {
	leader := leaderOf(&raftpb.MemberInfo{}, &raftpb.MemberInfo{}, &raftpb.MemberInfo{})
	r := Rank(leader, map[uint64]*raftpb.Status{
		1: leader, 3: reporting(raftpb.Problem_STOPPED), 4: {},
	})
	expectOrder(t, r.Confirmed(), 1, 4, 2, 3)
	if got := []int{r.Tally().Storing, r.Confirmed().Tally().Storing}; got[0] != 3 || got[1] != 2 {
		t.Errorf("got %v voters that store, want 3 by the leader and 2 confirmed", got)
	}
}

func TestAStoppedVoterStillRaisesTheMajority(t *testing.T) {
	r := Rank(leaderOf(&raftpb.MemberInfo{}), nil)
	if stopped, removed := r.Stopping(2).Tally(), r.Without(2).Tally(); stopped.Spare() != -1 ||
		removed.Spare() != 0 {
		t.Errorf("got %+v after a stop and %+v after a removal, want only the latter to work",
			stopped, removed)
	}
}

func TestSuccessorsRankByFaultFitnessAndPriority(t *testing.T) {
	leader := leaderOf(
		&raftpb.MemberInfo{Priority: 9, Contact: raftpb.MemberInfo_UNREACHABLE},
		&raftpb.MemberInfo{Priority: 9, LogBehind: true},
		&raftpb.MemberInfo{Priority: 9, Unfit: true},
		&raftpb.MemberInfo{},
		&raftpb.MemberInfo{Priority: 1, Lag: 9},
		&raftpb.MemberInfo{Priority: -1},
		&raftpb.MemberInfo{}, // only its own status has its priority
		&raftpb.MemberInfo{},
	)
	Member(leader, 9).Voter = false
	answers := map[uint64]*raftpb.Status{8: {Priority: new(int32(-1))}}
	expectOrder(t, Rank(leader, answers).Successors(1), 6, 5, 4, 3, 2)
}

func TestEqualSuccessorsShareTheLeaderships(t *testing.T) {
	r := Rank(leaderOf(&raftpb.MemberInfo{}, &raftpb.MemberInfo{Lag: 1}), nil)
	chosen := map[uint64]bool{}
	for range 100 {
		chosen[r.Successors(1)[0].Id] = true
	}
	if len(chosen) != 2 {
		t.Errorf("got %v, want both followers", chosen)
	}
}

func TestAVoterIsNoCopyWhileItsLeaderSearchesItsLog(t *testing.T) {
	leader := leaderOf(
		&raftpb.MemberInfo{State: raftpb.MemberInfo_REPLICATE, MachineStalled: true},
		&raftpb.MemberInfo{State: raftpb.MemberInfo_REPLICATE, LogBehind: true},
		&raftpb.MemberInfo{State: raftpb.MemberInfo_PROBE},
	)
	if got := Rank(leader, nil).Tally().Copies; got != 2 {
		t.Errorf("got %d copies, want the leader and member 2", got)
	}
}

func TestWhatAGroupLacksWithoutItsLeader(t *testing.T) {
	type info = raftpb.MemberInfo
	const silent = raftpb.MemberInfo_UNREACHABLE
	for name, test := range map[string]struct {
		second, third *info
		want          raftpb.StopChecked_Lack
	}{
		"all are well":    {&info{}, &info{}, raftpb.StopChecked_NOTHING},
		"a silent voter":  {&info{}, &info{Contact: silent}, raftpb.StopChecked_MAJORITY},
		"a hanging disk":  {&info{}, &info{DiskStalled: true}, raftpb.StopChecked_MAJORITY},
		"a distant voter": {&info{}, &info{Distant: true}, raftpb.StopChecked_LINKS},
		"one machine":     {&info{}, &info{MachineStalled: true}, raftpb.StopChecked_NOTHING},
		"both machines": {
			&info{MachineStalled: true}, &info{MachineStalled: true}, raftpb.StopChecked_MACHINE,
		},
		"only reads work": {
			&info{DiskStalled: true}, &info{Contact: silent}, raftpb.StopChecked_MAJORITY,
		},
		"nothing to lose": {
			&info{Contact: silent}, &info{Contact: silent}, raftpb.StopChecked_NOTHING,
		},
	} {
		if got := Rank(leaderOf(test.second, test.third), nil).LackWithout(1); got != test.want {
			t.Errorf("%s: got %v, want %v", name, got, test.want)
		}
	}
}
