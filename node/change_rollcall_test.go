package node

import (
	"errors"
	"testing"
)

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

func TestADryRunReportsWhyAMemberIsNeeded(t *testing.T) {
	both, third := []ID{2, 3}, []ID{3}
	for name, test := range map[string]struct {
		call    RollCall
		storing []ID
		want    error
	}{
		"a follower":       {RollCall{Stopping: 2}, both, ErrNotNeeded},
		"the leader":       {RollCall{Stopping: 1}, both, ErrNotNeeded},
		"a silent voter":   {RollCall{Stopping: 2}, third, ErrNotNeeded},
		"no member":        {RollCall{Stopping: 9}, third, ErrNotNeeded},
		"beside a silence": {RollCall{Stopping: 3}, third, ErrNeededToStore},
		"beside no room":   {RollCall{Stopping: 2, FullDisks: third}, both, ErrNeededToStore},
		"beside distance":  {RollCall{Stopping: 2, Distant: third}, both, ErrNeededToElect},
	} {
		t.Run(name, func(t *testing.T) {
			s := start(t, given{}).leads()
			before := s.Configuration()
			if got := s.dryRun(&test.call, test.storing); !errors.Is(got, test.want) {
				t.Errorf("got %v, want %v", got, test.want)
			}
			equal(t, "the configuration is unchanged", s.Configuration().Equal(before), true)
		})
	}
}

func TestADryRunThatIsUsedAgainStaysOne(t *testing.T) {
	s, call := start(t, given{}).leads(), &RollCall{Stopping: 2}
	for range 2 {
		if got := s.dryRun(call, []ID{2, 3}); !errors.Is(got, ErrNotNeeded) {
			t.Errorf("got %v, want %v", got, ErrNotNeeded)
		}
	}
}

// The removal of the same voter would succeed.
func TestAStoppedVoterStillRaisesTheMajority(t *testing.T) {
	s := start(t, given{members: founders(1, 2, 3, 4)}).leads()
	if got := s.dryRun(&RollCall{Stopping: 2}, []ID{2, 3}); !errors.Is(got, ErrNeededToStore) {
		t.Errorf("got %v, want %v", got, ErrNeededToStore)
	}
}

// dryRun repeats a roll call until it has a result. Only some peers reply, and store its entry.
func (s *subject) dryRun(call *RollCall, storing []ID) error {
	s.tb.Helper()
	for range 2 * progressTimeouts * s.cfg.ElectionTicks {
		actions, err := s.Step(call)
		if err != nil {
			return err
		}
		for _, a := range actions {
			if rejected, ok := a.(*Rejected); ok && rejected.Err != ErrNoContact {
				return rejected.Err
			}
		}
		s.syncs()
		s.ticks(1)
		for _, id := range storing {
			s.gets(s.ack(id, s.last()))
		}
	}
	return ErrNoContact
}
