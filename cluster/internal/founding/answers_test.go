package founding

import (
	"fmt"
	"testing"

	raft "example.com/raftactor/actor"
)

func TestTheProspectOfAGroupFollowsFromItsVoters(t *testing.T) {
	// Member n is at the address n, with the incarnation n. Member 4 is a learner.
	var members []*raft.MemberInfo
	for id := uint64(1); id <= 4; id++ {
		members = append(members,
			&raft.MemberInfo{Id: id, Address: fmt.Sprint(id), Incarnation: id, Voter: id < 4})
	}
	answer := func(address, id, incarnation uint64) *raft.Status {
		return &raft.Status{Id: id, Address: fmt.Sprint(address), Incarnation: incarnation}
	}
	for name, c := range map[string]struct {
		others []*raft.Status
		want   prospect
	}{
		"a majority":                  {[]*raft.Status{answer(2, 2, 2)}, electing},
		"only a learner":              {[]*raft.Status{answer(4, 4, 4)}, waiting},
		"one empty voter":             {[]*raft.Status{answer(2, 2, 9), answer(4, 4, 9)}, waiting},
		"two empty voters":            {[]*raft.Status{answer(2, 2, 9), answer(3, 3, 9)}, lost},
		"others at voters' addresses": {[]*raft.Status{answer(2, 7, 9), answer(3, 8, 9)}, waiting},
	} {
		own := answer(1, 1, 1)
		own.GroupId, own.Members = 1, members
		if got := (answers{own: own, all: append(c.others, own)}).prospect(); got != c.want {
			t.Errorf("%s: got %d, want %d", name, got, c.want)
		}
	}
}
