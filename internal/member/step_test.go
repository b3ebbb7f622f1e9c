package member

import (
	"testing"

	raft "example.com/raftactor/actor"
)

// statusWith returns the status of member 1 in a group with more voters. self is its entry in the
// configuration, or nil.
func statusWith(self *raft.MemberInfo, voters int, changes ...func(*raft.Status)) *raft.Status {
	s := &raft.Status{Id: 1, Incarnation: 7, Address: "here", Leader: 2, LastIndex: 50}
	if self != nil {
		s.Members = append(s.Members, self)
	}
	for id := range voters {
		s.Members = append(s.Members, &raft.MemberInfo{Id: uint64(id + 2), Voter: true})
	}
	for _, change := range changes {
		change(s)
	}
	return s
}

func TestNextStep(t *testing.T) {
	voter := &raft.MemberInfo{Id: 1, Incarnation: 7, Address: "here", Voter: true}
	learner := &raft.MemberInfo{Id: 1, Address: "here"}
	former := &raft.MemberInfo{Id: 1, Incarnation: 6, Address: "here", Voter: true}
	moved := &raft.MemberInfo{Id: 1, Incarnation: 7, Address: "there", Voter: true}
	twin := &raft.MemberInfo{Id: 1, Incarnation: 6, Address: "there", Voter: true}
	alone := func(s *raft.Status) { s.Leader = 0 }
	leads := func(s *raft.Status) { s.Leader, s.Role = 1, raft.Status_LEADER }
	empty := func(s *raft.Status) { s.Leader, s.LastIndex = 0, 1 }
	with := func(kind raft.Problem_Kind) func(*raft.Status) {
		return func(s *raft.Status) { s.Problems = []*raft.Problem{{Kind: kind}} }
	}
	behind, removed := with(raft.Problem_CATCHING_UP), with(raft.Problem_REMOVED)
	rejected, s := with(raft.Problem_INCARNATION_REJECTED), statusWith
	for name, c := range map[string]struct {
		situation
		want step
	}{
		"a voter":     {situation{own: s(voter, 2), wantsVote: true}, rest},
		"a free vote": {situation{own: s(learner, 4), wantsVote: true}, promote},
		"five voters": {situation{own: s(learner, 5), wantsVote: true}, rest},
		"a learner":   {situation{own: s(learner, 2)}, rest},
		"behind":      {situation{own: s(learner, 2, behind), wantsVote: true}, rest},
		"an election": {situation{own: s(learner, 2, alone), wantsVote: true}, rest},
		"a founding":  {situation{own: s(voter, 2, empty), mayJoin: true}, rest},
		"news":        {situation{own: s(voter, 2, alone), hasNews: true}, askLeader},
		"rejected":    {situation{own: s(voter, 2, empty, rejected)}, askLeader},
		"an old copy": {situation{own: s(former, 2, alone)}, askLeader},
		"elsewhere":   {situation{own: s(moved, 2, alone)}, askLeader},
		"left out":    {situation{own: s(voter, 2, empty, removed), mayJoin: true}, askLeader},
		"removed":     {situation{own: s(nil, 2, alone, removed), mayJoin: true}, rest},
		"superseded":  {situation{own: s(moved, 2, alone, with(raft.Problem_SUPERSEDED))}, rest},
		"recovered":   {situation{own: s(voter, 0, leads), mayInvite: true}, invite},

		"emptied":   {situation{own: s(voter, 2, empty), leader: s(former, 2)}, replace},
		"moved":     {situation{own: s(moved, 2, alone), leader: s(moved, 2)}, move},
		"copied ID": {situation{own: s(voter, 2, empty), leader: s(twin, 2)}, rest},
		"expected":  {situation{own: s(nil, 0, empty), leader: s(learner, 2)}, rest},
		"new":       {situation{own: s(voter, 2, empty), leader: s(nil, 1), mayJoin: true}, join},
		"unwanted":  {situation{own: s(voter, 2, empty), leader: s(nil, 1)}, rest},
		"has data":  {situation{own: s(voter, 2, alone), leader: s(nil, 2), mayJoin: true}, rest},
	} {
		if got := c.next(); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
