package routing

import (
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

func TestAClientFollowsTheNewestLeaderThatAnswers(t *testing.T) {
	local := func(id node.ID) *actor.PID { return memberAt(delivery.NoAddress, id) }
	given := []*actor.PID{local(1), local(2), local(3), memberAt("elsewhere:1", 4)}
	withRouter(t, given, func(t *testing.T, f *fixture) {
		for _, c := range []struct {
			what   string
			status *raftpb.Status
			want   node.ID
		}{
			{"a follower", &raftpb.Status{Id: 2, Term: 1, Leader: 3}, 1},
			{"the leader", &raftpb.Status{Id: 2, Term: 2, Role: raftpb.Status_LEADER}, 2},
			{"an earlier leader", &raftpb.Status{Id: 3, Term: 1, Role: raftpb.Status_LEADER}, 2},
			{
				"a leader in another system, which the local member reaches",
				&raftpb.Status{Id: 4, Term: 3, Role: raftpb.Status_LEADER}, 2,
			},
			{"an unknown member", &raftpb.Status{Id: 5, Term: 4, Role: raftpb.Status_LEADER}, 2},
			{"the next leader", &raftpb.Status{Id: 3, Term: 4, Role: raftpb.Status_LEADER}, 3},
		} {
			c.status.Group = "g"
			f.onStatus(nil, c.status)
			if got := f.Route().PID; !got.Equal(local(c.want)) {
				t.Errorf("after the status of %s: requests go to %v, want %d", c.what, got, c.want)
			}
		}
	})
}

// Only the members that the client was given decide which group it uses.
func TestAClientIgnoresAnotherGroupAtADiscoveredAddress(t *testing.T) {
	withRouter(t, members(1), func(t *testing.T, f *fixture) {
		for _, c := range []struct{ id, group, want uint64 }{
			{1, 5, 5}, {2, 7, 5}, {1, 0, 5}, {1, 9, 9},
		} {
			s := statusOf(c.id, 1, 2)
			s.GroupId = c.group
			f.Discover()
			if f.answer(s.Address, s) == 0 || f.Group() != c.want {
				t.Errorf("after group %d of member %d: got %d, want a request and %d",
					c.group, c.id, f.Group(), c.want)
			}
		}
	})
}

// A stream would otherwise report a gap without having asked the other voters.
func TestAnEmptyMemberDoesNotMakeAClientForgetTheVoters(t *testing.T) {
	withRouter(t, members(1), func(t *testing.T, f *fixture) {
		empty := statusOf(2)
		empty.GroupId = 0
		for _, s := range []*raftpb.Status{statusOf(1, 1, 2, 3), empty} {
			f.Discover()
			if f.answer(s.Address, s) == 0 || len(f.Sources()) != 3 {
				t.Fatalf("after member %d: got %v, want a request and three sources", s.Id,
					f.Sources())
			}
		}
	})
}
