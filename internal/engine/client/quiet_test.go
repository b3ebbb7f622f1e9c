package client

import (
	"testing"
	"time"

	"example.com/raftactor/internal/engine/actortest"
	"example.com/raftactor/internal/harness/bubbletest"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A quietClient was given the first of three members, and is connected to the voters 1 and 2.
type quietClient struct {
	*Client
	members map[uint64]*farMember
}

func withQuietClient(t *testing.T, test func(*testing.T, quietClient)) {
	bubbletest.Run(t, func(t *testing.T) {
		system := actortest.QuietSystem()
		defer system.Shutdown()
		q := quietClient{members: map[uint64]*farMember{
			1: newFarMember(system, "a:1", 1), 2: newFarMember(system, "b:1", 2),
			3: newFarMember(system, "c:1", 3),
		}}
		q.Client = New(system, q.members[1].pid)
		defer q.Close()
		q.Discover()
		q.answer(q.status(1, 1, 2))
		time.Sleep(voterPauseMin)
		q.answer(q.status(1, 1, 2))
		q.answer(q.status(2, 1, 2))
		test(t, q)
	})
}

func (q quietClient) status(from uint64, voters ...uint64) *raftpb.Status {
	s := &raftpb.Status{Group: "g", GroupId: 5, Id: from, CommitIndex: 10}
	for _, id := range voters {
		s.Members = append(s.Members,
			&raftpb.MemberInfo{Id: id, Address: q.members[id].pid.Address, Voter: true})
	}
	return s
}

// answer replies to the open requests at the sender of a status, and returns their number.
func (q quietClient) answer(s *raftpb.Status) int {
	time.Sleep(time.Millisecond)
	defer time.Sleep(time.Millisecond)
	return q.members[s.Id].answer(q.system, s)
}

func (q quietClient) lose(id uint64) {
	q.system.EventStream.Publish(&node.AddressUnreachable{Address: q.members[id].pid.Address})
}

func TestAQuietClientAsksOnlyWhileAVoterIsMissingAndEverMoreRarely(t *testing.T) {
	withQuietClient(t, func(t *testing.T, q quietClient) {
		expectRequests := func(when string, want int) {
			t.Helper()
			time.Sleep(24 * time.Hour)
			if got := q.answer(q.status(2, 1, 2)); got != want {
				t.Errorf("%s: got %d requests in a day, want %d", when, got, want)
			}
		}
		expectRequests("with all voters", 0)
		for range 3 { // each failed dial has an event
			q.lose(1)
		}
		expectRequests("after a loss", 17) // at once, and after 1 s, 3 s, 7 s, up to 65,535 s
		q.answer(q.status(1, 1, 2))
		expectRequests("after the voter's return", 0)
		q.lose(1)
		q.answer(q.status(2, 1, 2))
		q.Close()
		expectRequests("after Close", 0)
		if left := sharedClientEvents.Of(q.system).connected; len(left) > 0 {
			t.Errorf("after Close: got the connections %v, want none", left)
		}
	})
}

func TestAQuietClientTakesOnlyNewerVotersOfItsOwnGroup(t *testing.T) {
	for name, c := range map[string]struct {
		group, commitIndex uint64
		want               int // known members
	}{
		"a newer status":    {5, 11, 3},
		"an older status":   {5, 9, 2},
		"a different group": {6, 11, 2},
	} {
		t.Run(name, func(t *testing.T) {
			withQuietClient(t, func(t *testing.T, q quietClient) {
				q.lose(2)
				s := q.status(1, 1, 2, 3)
				s.GroupId, s.CommitIndex = c.group, c.commitIndex
				q.answer(s)
				if got := q.Members(); len(got) != c.want || q.groupID.Load() != 5 {
					t.Errorf("got %v of the group %d, want %d members of the group 5", got,
						q.groupID.Load(), c.want)
				}
			})
		})
	}
}
