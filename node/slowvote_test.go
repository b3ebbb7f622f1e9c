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
