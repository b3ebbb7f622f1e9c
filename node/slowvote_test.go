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

func TestAFormerLeaderWaitsForTheVoteOfItsSuccessor(t *testing.T) {
	for name, c := range map[string]struct {
		delayTicks uint32
		event      Event
		waitTicks  int
	}{
		"it is slow":           {20, &PeerSilent{Peer: 3}, 40},
		"it is very slow":      {200, &PeerSilent{Peer: 3}, 100},
		"it has stopped":       {20, &PeerStopped{Peer: 2}, 0},
		"it has fallen silent": {20, &PeerSilent{Peer: 2}, 0},
		"the former one hangs": {0, &Fitness{Condition: ConditionStalled, DelayTicks: 20}, 100},
	} {
		t.Run(name, func(t *testing.T) {
			fit := Fitness{Condition: ConditionFit}
			s := leaderWithFitness(t, fit, Fitness{Condition: ConditionFit, DelayTicks: c.delayTicks}, fit)
			s.does(&TransferLeadership{Target: 2})
			term := s.hardState.Term
			s.gets(&PreVote{
				Header: s.from(2, term), Round: s.transfer.id, CampaignTerm: term + 1,
				LastIndex: s.last(), LastTerm: term,
			})
			s.gets(&AppendEntriesReply{Header: s.re(2, term+1)})
			s.syncs()
			s.does(c.event)
			wantNo(t, s.ticks(max(c.waitTicks-1, 1)), "->3 PreVote")
			wantSome(t, s.ticks(2*s.cfg.ElectionTicks), "->3 PreVote")
		})
	}
}
