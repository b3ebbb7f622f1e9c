package node

import "testing"

func TestARollCallCountsOnlyRepliesToItsRound(t *testing.T) {
	const open = "rejected 0+1: node: the leader has not heard from the member"
	for name, change := range map[string]Event{
		"remove": &RemoveMember{ID: 2}, "demote": &Demote{ID: 2}, "leave": &RemoveMember{ID: 1},
	} {
		t.Run(name, func(t *testing.T) {
			s, call := start(t, given{}).leads(), &RollCall{Change: change}
			reply := func(id ID, round uint64) {
				s.gets(&HeartbeatReply{Header: s.re(id, 2), Round: round})
			}
			first := s.does(call)
			wantSome(t, first, "->3 Heartbeat")
			wantSome(t, first, open)
			reply(2, call.round)
			reply(3, call.round-1)
			again := s.does(call)
			wantSome(t, again, open)
			wantNo(t, again, "->3 Heartbeat")
			reply(3, call.round)
			wantSome(t, s.does(call), "accepted")
		})
	}
}

func TestARollCallEndsWhenAVoterStaysSilent(t *testing.T) {
	s, call := start(t, given{}).leads(), &RollCall{Change: &RemoveMember{ID: 2}}
	s.does(call)
	for range 6 {
		s.ticks(2)
		s.gets(s.pulse(2))
	}
	wantSome(t, s.does(call), "rejected 0+1: node: membership change of member 2: only 1 of")
}

func TestARollCallWaitsForAVoterThatRepliesAndStoresNothing(t *testing.T) {
	s, call := start(t, given{}).leads(), &RollCall{Change: &RemoveMember{ID: 2}}
	s.proposes("a", "b")
	s.syncs()
	s.gets(s.ack(2, 4))
	s.does(call)
	s.gets(&HeartbeatReply{Header: s.re(3, 2), Round: call.round})
	wantSome(t, s.does(call), "rejected 0+1: "+ErrNoContact.Error())
	s.gets(s.ack(3, 3))
	wantSome(t, s.does(call), "accepted")
}
