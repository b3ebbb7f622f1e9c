package node

import "testing"

func TestARollCallCountsOnlyVotersThatStoreItsEntry(t *testing.T) {
	const open = "rejected 0+1: node: the leader has not heard from the member"
	for name, change := range map[string]Event{
		"remove": &RemoveMember{ID: 2}, "demote": &Demote{ID: 2}, "leave": &RemoveMember{ID: 1},
	} {
		t.Run(name, func(t *testing.T) {
			s, call := start(t, given{}).leads(), &RollCall{Change: change}
			first := s.does(call)
			wantSome(t, first, open)
			s.syncs()
			s.gets(s.ack(2, call.index))
			s.gets(s.pulse(3))
			wantSome(t, s.does(call), open)
			equal(t, "the last index", s.last(), call.index)
			s.gets(s.ack(3, call.index))
			wantSome(t, s.does(call), "accepted")
		})
	}
}

func TestARollCallEndsWhenAVoterStaysSilent(t *testing.T) {
	s, call := start(t, given{}).leads(), &RollCall{Change: &RemoveMember{ID: 2}}
	s.does(call)
	s.syncs()
	for range 6 {
		s.ticks(2)
		s.gets(s.pulse(2))
	}
	wantSome(t, s.does(call), "rejected 0+1: node: membership change of member 2: only 1 of")
}

func TestARollCallEndsWhenAVoterRepliesAndStoresNothing(t *testing.T) {
	s, call := start(t, given{}).leads(), &RollCall{Change: &RemoveMember{ID: 2}}
	s.does(call)
	s.syncs()
	for range progressTimeouts * s.cfg.ElectionTicks {
		wantSome(t, s.does(call), "rejected 0+1: "+ErrNoContact.Error())
		s.ticks(1)
		s.gets(s.pulse(2))
		s.gets(s.pulse(3))
	}
	wantSome(t, s.does(call), "rejected 0+1: node: membership change of member 2: only 1 of")
}

func TestARollCallThatIsUsedAgainNeedsNewReplies(t *testing.T) {
	s, call := start(t, given{}).leads(), &RollCall{Change: &RemoveMember{ID: 9}}
	wantSome(t, s.does(call), "rejected 0+1: "+ErrNoContact.Error()) // it may be a former leader
	s.syncs()
	s.gets(s.ack(2, s.last()))
	s.gets(s.ack(3, s.last()))
	wantSome(t, s.does(call), "rejected 0+1: node: membership change of member 9: not a member")
	call.Change = &RemoveMember{ID: 2}
	wantSome(t, s.does(call), "rejected 0+1: node: the leader has not heard from the member")
}
