package routing

import (
	"slices"
	"testing"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/raftpb"
)

// Over remoting, a status has no address of its own, and lists none for a member that was removed.
func TestAnAliasIsRecognizedWithoutAnAddressInTheStatus(t *testing.T) {
	status := func(group, from uint64, voters ...uint64) *raftpb.Status {
		s := statusOf(from, voters...)
		s.GroupId, s.Address, s.Role = group, "", raftpb.Status_LEADER
		return s
	}
	withRouter(t, []*actor.PID{memberAt("tunnel:1", 1)}, func(t *testing.T, f *fixture) {
		for _, voters := range [][]uint64{{1, 2, 3}, {2, 3}} {
			f.Discover()
			f.answer("tunnel:1", status(5, 1, voters...))
			f.answer("a:1", status(6, 1, 1, 2, 3))
			f.answer("b:1", status(6, 2, 1, 2, 3))
			f.answer("c:1", statusOf(3, voters...))
			got, want := addressesOf(f.Members()), []string{"tunnel:1", "c:1"}
			if f.Group() != 5 || !slices.Equal(got, want) {
				t.Errorf("got %v of the group %d, want %v of the group 5", got, f.Group(), want)
			}
		}
	})
}

func TestAClientWithOneMatchingAddressUsesAllVoters(t *testing.T) {
	given := []*actor.PID{memberAt("tunnel:1", 0), memberAt("b:1", 0)}
	withRouter(t, given, func(t *testing.T, f *fixture) {
		f.Discover()
		f.answer("tunnel:1", statusOf(1, 1, 2, 3))
		if got := f.Members(); len(got) != 2 {
			t.Errorf("after the alias: got %v, want the given members", got)
		}
		f.answer("b:1", statusOf(2, 1, 2, 3))
		if got := f.Members(); len(got) != 5 {
			t.Errorf("after the member's own address: got %v, want also the three voters", got)
		}
	})
}

// withAlias runs a test with a client whose alias leads to member 1, and which has confirmed all
// voters.
func withAlias(t *testing.T, test func(*testing.T, *fixture)) {
	withRouter(t, []*actor.PID{memberAt("tunnel:1", 0)}, func(t *testing.T, f *fixture) {
		f.Discover()
		f.answer("tunnel:1", ledBy(1, 1, 1))
		for id := range uint64(3) {
			f.answer(hosts[id+1], ledBy(1, 1, id+1))
		}
		test(t, f)
	})
}

func ledBy(leader, term, from uint64) *raftpb.Status {
	s := statusOf(from, 1, 2, 3)
	if s.Leader, s.Term = leader, term; leader == from {
		s.Role = raftpb.Status_LEADER
	}
	return s
}

func TestAClientLeavesAnAliasForANewLeaderOnlyIfItHasFailed(t *testing.T) {
	for name, c := range map[string]struct {
		play func(*fixture)
		want string
	}{
		"it follows":    {func(f *fixture) { f.answer("tunnel:1", ledBy(3, 2, 1)) }, "tunnel:1"},
		"it is not due": {func(*fixture) {}, "tunnel:1"},
		"it is silent":  {func(f *fixture) { f.pass(aliasPatience) }, "c:1"},
		"it is cut off": {func(f *fixture) { f.answer("tunnel:1", ledBy(0, 1, 1)) }, "c:1"},
	} {
		t.Run(name, func(t *testing.T) {
			withAlias(t, func(t *testing.T, f *fixture) {
				f.Discover()
				c.play(f)
				f.answer("c:1", ledBy(3, 2, 3))
				if got := f.Route().PID.Address; got != c.want {
					t.Errorf("got the route %s, want %s", got, c.want)
				}
			})
		})
	}
}

func TestAFailedAliasIsLeftForADifferentMember(t *testing.T) {
	for next := range 4 {
		withAlias(t, func(t *testing.T, f *fixture) {
			f.next = next
			f.TryNext(f.Route())
			if got := f.Route().PID.Address; got != "b:1" && got != "c:1" {
				t.Errorf("after %d failures: got the route %s, want member 2 or 3", next, got)
			}
		})
	}
}
