package node

import "testing"

// The storage may have voted for another member in this term, before it was restored from a copy.
func TestACandidateWhoseStorageIsOutdatedCountsNoLateVote(t *testing.T) {
	s := start(t, given{}).becomes(Candidate)
	earlier, reply := s.incarnation, s.voteGrant(3).(*RequestVoteReply)
	reply.ToIncarnation, reply.ToStart = earlier, NewStart(s.start.Number()+1, 0)
	s.gets(reply)
	equal(t, "has a new incarnation", s.incarnation != earlier, true)
	reply = s.voteGrant(2).(*RequestVoteReply)
	reply.ToIncarnation = s.incarnation
	s.gets(reply)
	equal(t, "role", s.role, Follower)
}
