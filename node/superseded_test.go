package node

import "testing"

// getsSupersededProof delivers the proof that the group has a successor.
func (s *subject) getsSupersededProof(from ID) {
	h := s.re(from, s.hardState.Term)
	h.Group = s.group.supersededProof()
	s.gets(&HeartbeatReply{Header: h})
}

func TestOnlyAPeerProvesThatTheGroupIsSuperseded(t *testing.T) {
	s := start(t, given{}).leads()
	s.getsSupersededProof(9)
	equal(t, "superseded by", s.Status().SupersededBy, None)
	equal(t, "role after a stranger's proof", s.role, Leader)
	s.getsSupersededProof(3)
	equal(t, "superseded by", s.Status().SupersededBy, 3)
}

func TestACandidateThatIsSupersededIgnoresItsLateVote(t *testing.T) {
	s := start(t, given{commit: 1}).becomes(PreCandidate)
	s.gets(s.preVoteGrant(2))
	equal(t, "role", s.role, Candidate)
	s.getsSupersededProof(3)
	s.syncs()
	equal(t, "role after the sync", s.role, Follower)
}

func TestAMemberSupersededDuringATransferInstallsNoSnapshot(t *testing.T) {
	s := start(t, given{id: 2, commit: 1}).follows(1, 2)
	offer, log := s.offer(1, 2, metaAt(9, 2)), s.holds()
	wantSome(t, s.gets(offer), "accept")
	s.getsSupersededProof(3)
	want(t, s.does(&SnapshotReceived{Message: offer}))
	equal(t, "log", s.holds(), log)
}
