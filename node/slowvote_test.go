package node

import "testing"

// A grant that left with the vote would let its receiver depose the winner.
func TestPreVoteIsRefusedWhileAVoteIsWritten(t *testing.T) {
	s := start(t, given{})
	s.gets(s.voteOf(2, 2, 1, 1))
	want(t, s.gets(s.preVoteOf(3, 2, 1, 1)), "->3 PreVoteReply t2 1 refused")
	wantNo(t, s.syncs(), "->3")
	want(t, s.gets(s.preVoteOf(3, 2, 1, 1)), "->3 PreVoteReply t2 1 granted")
}

func TestAVoteForAStoppedLeaderDelaysNoPreVote(t *testing.T) {
	s := start(t, given{})
	s.gets(s.voteOf(2, 2, 1, 1))
	s.gets(&Heartbeat{Header: s.from(2, 2), Round: 1})
	s.onPeerStopped(2)
	wantSome(t, s.gets(s.preVoteOf(3, 2, 2, 2)), "->3 PreVoteReply t2 1 granted")
}

func TestPreVoteIsRefusedForAsLongAsAStalledWriteTook(t *testing.T) {
	for writeTicks, waitTicks := range map[int]int{19: 0, 50: 50, 1000: 100} {
		s := start(t, given{})
		s.gets(s.voteOf(2, 2, 1, 1))
		s.ticks(writeTicks)
		s.syncs()
		for range waitTicks {
			want(t, s.gets(s.preVoteOf(3, 2, 1, 1)), "->3 PreVoteReply t2 1 refused")
			s.ticks(1)
		}
		want(t, s.gets(s.preVoteOf(3, 2, 1, 1)), "->3 PreVoteReply t2 1 granted")
	}
}

// The successor's disk has to finish one sync, and make another for its vote.
func TestAFormerLeaderWaitsForTheVoteOfItsSuccessor(t *testing.T) {
	for delayTicks, waitTicks := range map[uint32]int{0: 10, 20: 50, 200: 110} {
		stalled := Fitness{Condition: ConditionStalled, DelayTicks: 1000}
		s := leaderWithFitness(t, stalled, Fitness{Condition: ConditionFit, DelayTicks: delayTicks}, stalled)
		s.ticks(1)
		term := s.hardState.Term
		s.gets(&PreVote{
			Header: s.from(2, term), Round: s.transfer.id, CampaignTerm: term + 1,
			LastIndex: s.last(), LastTerm: term,
		})
		s.gets(&AppendEntriesReply{Header: s.re(2, term+1)})
		s.syncs()
		wantNo(t, s.ticks(waitTicks-1), "->3 PreVote")
		wantSome(t, s.ticks(2*s.cfg.ElectionTicks), "->3 PreVote")
	}
}
