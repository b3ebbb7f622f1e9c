package node

import "testing"

func TestALeaderGivesUpTheEntriesThatItsFollowersCannotStore(t *testing.T) {
	s := start(t, given{}).leads()
	committed := s.last()
	s.does(&FollowersFull{})
	equal(t, "role without such entries", s.role, Leader)
	s.proposes("a")
	s.syncs()
	s.does(&FollowersFull{})
	equal(t, "role", s.role, Candidate)
	equal(t, "last index", s.last(), committed)
}

func TestALeaderWithFullFollowersStaysIfNoSuccessorCouldCommit(t *testing.T) {
	s := start(t, given{}).leads()
	s.proposes("a")
	s.syncs()
	s.gets(s.ack(2, s.last()))
	s.proposes("b")
	s.syncs()
	for range s.cfg.ElectionTicks + 1 { // only the follower that lacks "a" is left
		s.gets(s.pulse(3))
		s.ticks(1)
	}
	s.does(&FollowersFull{})
	equal(t, "role", s.role, Leader)
}
