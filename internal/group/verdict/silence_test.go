package verdict

import (
	"strings"
	"testing"

	raft "example.com/raftactor/actor"
)

func TestAMemberThatAnswersOnlyThisProcessIsNotCalledSilent(t *testing.T) {
	const start = " Start those that are down, or repair the network. Replace only a member that " +
		"is lost for good."
	for want, answering := range map[string][]uint64{
		"Members 4 and 5 do not answer." + start:                                         {},
		"Member 5 does not answer. Member 4 is up, but cut off from the leader." + start: {4},
		"Members 4 and 5 are up, but cut off from the leader. Repair the network.":       {4, 5},
	} {
		leader := &raft.Status{Id: 1, Role: raft.Status_LEADER}
		answers := map[uint64]*raft.Status{1: leader}
		for id := uint64(1); id <= 5; id++ {
			m := &raft.MemberInfo{Id: id, Voter: true}
			if id <= 3 {
				m.Contact = raft.MemberInfo_REACHABLE
			}
			leader.Members = append(leader.Members, m)
		}
		for _, id := range append(answering, 2, 3) {
			answers[id] = &raft.Status{Id: id}
		}
		g := NewGroup(leader, answers)
		if got := g.Verdict().Reason; got != want {
			t.Errorf("got %q, want %q", got, want)
		}
		if err := g.CheckReady(); strings.Contains(err.Error(), "cut off") != (len(answering) > 0) {
			t.Errorf("got %q while %v answer", err, answering)
		}
	}
}
