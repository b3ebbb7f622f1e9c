package node

import (
	"fmt"
	"testing"
)

// pausedLeader returns a leader of an idle group, which sends a heartbeat every 100 ticks.
func pausedLeader(t *testing.T) *subject { return pausedLeaderOf(t, founders(1, 2, 3)) }

func pausedLeaderOf(t *testing.T, members Configuration) *subject {
	cfg := Config{ElectionTicks: 10, HeartbeatTicks: 2, IdleHeartbeatTicks: 100}
	s := start(t, given{members: members, cfg: cfg}).leads()
	for k := 0; k < 200 && s.leaderState.pause == 0; k++ {
		s.ticks(1)
		for _, p := range s.leaderState.peers {
			s.gets(s.pulseOfAll(p.id))
		}
	}
	equal(t, "pause", s.leaderState.pause, 100)
	return s
}

// pulseOfAll returns the reply of a member that has everything.
func (s *subject) pulseOfAll(id ID) Message {
	m := s.pulse(id).(*HeartbeatReply)
	m.Commit = s.commit
	return m
}

// TestALeaderWaitsForRepliesAfterAPause: member 3 has ended, and member 2 replies after two ticks.
func TestALeaderWaitsForRepliesAfterAPause(t *testing.T) {
	s := pausedLeader(t)
	for range 500 {
		round := s.leaderState.round
		s.ticks(1)
		if s.leaderState.round != round {
			reply := s.pulseOfAll(2)
			s.ticks(1)
			s.gets(reply)
		}
		equal(t, "role", s.role, Leader)
	}
}

// leaderWithoutThree returns an idle leader whose member 3 has been down for long.
func leaderWithoutThree(t *testing.T) *subject {
	s := pausedLeader(t)
	s.does(&Unreachable{Peer: 3})
	for range 150 {
		s.ticks(1)
		s.gets(s.pulseOfAll(2))
	}
	return s
}

func TestALeaderPausesWhileAVoterIsDown(t *testing.T) {
	s := leaderWithoutThree(t)
	for _, e := range []Event{&Unreachable{Peer: 3}, &PeerSilent{Peer: 3, Ticks: 6}, &PeerStopped{Peer: 3}} {
		s.does(e)
		equal(t, "pause", s.leaderState.pause, 100)
	}
	equal(t, "reports the silence", s.Status().Peers[1].TicksSinceContact, s.clock-s.leaderState.progress(3).lastContact)
	s.gets(&PreVote{Header: s.from(3, s.Term()+1)})
	equal(t, "pause after its return", s.leaderState.pause, 0)
}

// Two founders that return without their disks must hear a heartbeat before they found a group.
func TestALeaderDoesNotPauseWhileTwoVotersAreDown(t *testing.T) {
	s := pausedLeaderOf(t, founders(1, 2, 3, 4, 5))
	s.does(&Unreachable{Peer: 4})
	s.does(&Unreachable{Peer: 5})
	for range 150 {
		s.ticks(1)
		s.gets(s.pulseOfAll(2))
		s.gets(s.pulseOfAll(3))
	}
	equal(t, "role", s.role, Leader)
	equal(t, "pause", s.leaderState.pause, 0)
}

func TestOnlyALeaderThatFoundersAskPausesWhileOneCouldStart(t *testing.T) {
	moved := founders(1, 2, 3)
	moved.Members[0].Address = "former:7001"
	for name, c := range map[string]struct {
		stored, given Configuration
		pause         int
	}{
		"joiner":           {},
		"moved founder":    {moved, founders(1, 2, 3), 0},
		"unlisted founder": {stored: founders(1, 2, 3)},
		"founder":          {founders(1, 2, 3), founders(1, 2, 3), 100},
	} {
		s := leaderWithoutThree(t)
		s.store.founders, s.cfg.Bootstrap = c.stored, c.given
		laterPause := func() int {
			for range 150 {
				s.ticks(1)
				s.gets(s.pulseOfAll(2))
			}
			return s.leaderState.pause
		}
		s.does(&PeersListening{Members: 0b110})
		equal(t, name+": pause when the process of 3 is back", s.leaderState.pause, c.pause)
		equal(t, name+": pause while it runs", laterPause(), c.pause)
		s.does(&PeersListening{Members: 0b010})
		equal(t, name+": pause without it", laterPause(), 100)
	}
}

func TestAVoterThatIsDownIsNoPartOfAPausedLeadersQuorum(t *testing.T) {
	s := leaderWithoutThree(t)
	s.does(&PeerSilent{Peer: 2, Ticks: 6})
	s.ticks(11)
	equal(t, "role", s.role, Follower)
}

func TestALateMessageKeepsTheLongTimeout(t *testing.T) {
	s := start(t, given{id: 2, cfg: Config{ElectionTicks: 10, HeartbeatTicks: 2, IdleHeartbeatTicks: 100}}).follows(1, 2)
	s.gets(&Heartbeat{Header: s.from(1, 2), Round: 5, Pause: 100})
	s.gets(s.append(1, 2, configurationAt(1, 1, founders(1, 2, 3)), 1))
	equal(t, "due after the pause", s.TicksUntilDue() > 100, true)
}

func TestALeaderGreetsARestartedMember(t *testing.T) {
	s := pausedLeader(t)
	s.does(&PeerStopped{Peer: 2})
	round := s.leaderState.round
	s.ticks(1)
	equal(t, "sends a heartbeat", s.leaderState.round > round, true)
}

// TestLateMessagesOfAStoppedLeader: they do not prevent the election of another one. If the report
// was wrong, the leader counts again after a heartbeat interval.
func TestLateMessagesOfAStoppedLeader(t *testing.T) {
	s := start(t, given{id: 2, cfg: Config{ElectionTicks: 10, HeartbeatTicks: 2}}).follows(1, 2)
	s.does(&PeerStopped{Peer: 1})
	late := func() { s.gets(&Heartbeat{Header: s.from(1, 2), Round: 5}) }
	late()
	equal(t, "leader after a late message", s.leader, None)
	s.ticks(2)
	late()
	equal(t, "leader after a heartbeat interval", s.leader, ID(1))
}

func TestTheSilenceOfAnIdleLeaderCountsTowardsTheTimeout(t *testing.T) {
	s := start(t, given{id: 2}).follows(1, 2)
	s.gets(&Heartbeat{Header: s.from(1, 2), Round: 5, Pause: 100})
	want(t, s.does(&PeerSilent{Peer: 3, Ticks: 6}))
	want(t, s.does(&PeerSilent{Peer: 1, Ticks: 6}), "->1 ReadIndexRequest t2 0")
	equal(t, "ticks until the election", s.TicksUntilDue(), s.election.timeout-6)
}

func TestAnIdleLeaderRefutesAReportOfSilence(t *testing.T) {
	s := pausedLeader(t)
	wantSome(t, s.gets(&ReadIndexRequest{Header: s.from(2, s.Term())}), "->2 Heartbeat")
}

func TestWorkDoesNotEndAPause(t *testing.T) {
	s := pausedLeader(t)
	s.proposes("a")
	s.syncs()
	equal(t, "due while replies are missing", s.TicksUntilDue() <= 10, true)
	s.gets(s.ack(2, s.last()))
	s.gets(s.ack(3, s.last()))
	wantNo(t, s.ticks(90), "->")
}

func TestALatePeerGetsHeartbeatsAndDeposesNoLeaderInAPause(t *testing.T) {
	s := pausedLeader(t)
	s.proposes("a")
	s.syncs()
	wantNo(t, s.ticks(9), "->")
	wantSome(t, s.ticks(1), "->2 Heartbeat")
	s.ticks(90)
	equal(t, "role while all are late", s.role, Leader)
	equal(t, "silence", s.Status().Peers[0].TicksSinceContact, 100)
	s.ticks(10)
	equal(t, "role in the end", s.role, Follower)
}

func TestAPauseBeginsAgainWhenAllHaveReplied(t *testing.T) {
	s := pausedLeader(t)
	s.does(&PeerSilent{Peer: 2, Ticks: 6})
	s.ticks(1)
	s.gets(s.pulseOfAll(3))
	s.ticks(2)
	equal(t, "pause without the silent one", s.leaderState.pause, 0)
	s.gets(s.pulseOfAll(2))
	s.ticks(2)
	equal(t, "pause", s.leaderState.pause, 100)
}

func TestALeaderEndsThePauseBeforeItHandsOver(t *testing.T) {
	s := pausedLeader(t)
	s.proposes("a") // its sync never ends
	s.gets(s.ack(2, s.last()))
	s.gets(s.ack(3, s.last()))
	actions, err := s.Step(&Tick{Elapsed: s.TicksUntilDue(), Collected: s.TicksUntilDue() - 1})
	equal(t, "error", err, nil)
	equal(t, "transferring", s.transfer.target != None, true)
	ended := 0
	for _, a := range actions {
		if send, ok := a.(*Send); ok {
			if m, ok := send.Message.(*Heartbeat); ok && m.Pause == 0 {
				ended++
			}
		}
	}
	equal(t, "followers that learn of it", ended, 2)
}

func TestACampaignEndsAPause(t *testing.T) {
	leader := pausedLeader(t)
	leader.gets(leader.preVoteOf(2, leader.Term(), leader.last(), leader.Term()))
	equal(t, "the leader's pause", leader.leaderState.pause, 0)

	s := start(t, given{id: 2}).follows(1, 2)
	s.gets(&Heartbeat{Header: s.from(1, 2), Round: 5, Pause: 100})
	s.gets(s.preVoteOf(1, 1, 1, 1))
	s.gets(s.preVoteOf(3, 2, 1, 1))
	equal(t, "waits after a late one, and that of another", s.TicksUntilDue() > 100, true)
	s.gets(s.preVoteOf(1, 2, 1, 1))
	equal(t, "ticks after that of its leader", s.TicksUntilDue(), s.election.timeout)
}

func TestALateCommitIndexBeginsNoPause(t *testing.T) {
	s := start(t, given{id: 2}).follows(1, 2)
	s.gets(&Heartbeat{Header: s.from(1, 2), Pause: 100})
	equal(t, "ticks until the election", s.TicksUntilDue(), s.election.timeout)
}

func TestOneFollowerConfirmsAReadInAPause(t *testing.T) {
	s := pausedLeader(t)
	sent := s.does(&ReadIndex{ID: 1})
	wantSome(t, sent, "->2 Heartbeat")
	wantNo(t, sent, "->3")
	equal(t, "ticks until all are asked", s.TicksUntilDue(), 2)
	wantSome(t, s.ticks(2), "->3 Heartbeat")
	wantSome(t, s.gets(s.pulseOfAll(3)), "read 1 ready")
	wantNo(t, s.does(&ReadIndex{ID: 2}), "->2")
}

func TestAPlacedLeaderRejectsABalancingTransfer(t *testing.T) {
	s := pausedLeader(t)
	s.does(&TransferLeadership{Target: s.id, Purpose: TransferPlaces})
	wantNo(t, s.does(&TransferLeadership{Target: 2, Purpose: TransferBalances}), "->2")
	wantSome(t, s.does(&TransferLeadership{Target: 2, Purpose: TransferYields}), "->2 TimeoutNow")
}

func TestALeaderThatHandsOverRightAfterAPauseAnnouncesItsEnd(t *testing.T) {
	s := pausedLeader(t)
	s.proposes("a") // its sync never ends
	s.gets(s.ack(2, s.last()))
	s.gets(s.ack(3, s.last()))
	s.ticks(s.cfg.DiskStallTicks - 1)
	s.does(&PeerSilent{Peer: 3, Ticks: 6})
	wantSome(t, s.ticks(1), "->2 Heartbeat")
	equal(t, "transferring", s.transfer.target != None, true)
}

// pausesIn returns the pauses that the heartbeats of a step announce.
func (s *subject) pausesIn(e Event) (pauses []uint64) {
	actions, err := s.Step(e)
	must(s.tb, err)
	for _, a := range actions {
		if send, ok := a.(*Send); ok {
			if h, ok := send.Message.(*Heartbeat); ok {
				pauses = append(pauses, h.Pause)
			}
		}
	}
	return pauses
}

func TestARoundInAPauseAnnouncesMoreThanItsLength(t *testing.T) {
	s := pausedLeader(t)
	s.proposes("a")
	s.syncs()
	s.gets(s.ack(2, s.last()))
	s.gets(s.ack(3, s.last()))
	equal(t, "with a round", fmt.Sprint(s.pausesIn(&Tick{Elapsed: 100})), "[150 150]")
}

func TestNoPauseBeginsDuringATransfer(t *testing.T) {
	s := pausedLeader(t)
	s.does(&TransferLeadership{Target: 2})
	for range s.cfg.ElectionTicks - 1 {
		s.ticks(1)
		equal(t, "pause", s.leaderState.pause, 0)
		s.gets(s.pulseOfAll(2))
		s.gets(s.pulseOfAll(3))
	}
}

func TestAFollowerThatLosesItsConnectionEndsThePauseOnBothSides(t *testing.T) {
	s := start(t, given{id: 2}).follows(1, 2)
	s.gets(&Heartbeat{Header: s.from(1, 2), Round: 5, Pause: 100})
	want(t, s.does(&Unreachable{Peer: 1}), "->1 ReadIndexRequest t2 0")
	equal(t, "ticks until the election", s.TicksUntilDue(), s.election.timeout)

	leader := pausedLeader(t)
	doubt := &ReadIndexRequest{Header: leader.from(3, leader.Term())}
	equal(t, "pauses", fmt.Sprint(leader.pausesIn(&Receive{Message: doubt})), "[0 0]")
}

func TestAFollowerIsDueWhenItHasToRepeatARead(t *testing.T) {
	s := start(t, given{id: 2}).follows(1, 2)
	s.gets(&Heartbeat{Header: s.from(1, 2), Round: 5, Pause: 100})
	s.does(&ReadIndex{ID: 1})
	equal(t, "ticks in a pause", s.TicksUntilDue(), s.cfg.ElectionTicks)
	s.gets(&Heartbeat{Header: s.from(1, 2), Round: 6})
	equal(t, "ticks after it", s.TicksUntilDue(), s.cfg.HeartbeatTicks)
}

func TestAllAreAskedForAReadUnlessOneVoterIsEnough(t *testing.T) {
	five := pausedLeaderOf(t, founders(1, 2, 3, 4, 5))
	equal(t, "asked of five", len(five.pausesIn(&ReadIndex{ID: 1})), 4)

	sent := pausedLeaderOf(t, founders(1, 3, 4).with(learner(2))).does(&ReadIndex{ID: 1})
	wantSome(t, sent, "->3 Heartbeat")
	wantNo(t, sent, "->2")
}

func TestNoMoreTicksAreCollectedThanHavePassed(t *testing.T) {
	s := start(t, given{id: 2}).follows(1, 2)
	due := s.TicksUntilDue()
	want(t, s.does(&Tick{Elapsed: 2, Collected: 100}))
	equal(t, "ticks until the election", s.TicksUntilDue(), due-2)
}

func TestABlockedLeaderEndsThePauseBeforeItStepsDown(t *testing.T) {
	s := pausedLeader(t)
	s.proposes("a")
	s.syncs()
	for _, p := range s.leaderState.peers {
		p.losses = losses{exist: true, last: blockedTimeouts * uint64(s.cfg.ElectionTicks)}
	}
	equal(t, "pauses", fmt.Sprint(s.pausesIn(&Tick{Elapsed: 1})), "[0 0]")
	equal(t, "role", s.role, Follower)
}

// The next leader may not reach member 3, which would follow this one for the whole pause.
func TestADeposedLeaderEndsThePause(t *testing.T) {
	s := pausedLeader(t)
	news := &Heartbeat{Header: s.from(2, s.Term()+1), Round: 1}
	equal(t, "pauses", fmt.Sprint(s.pausesIn(&Receive{Message: news})), "[0 0]")
	equal(t, "role", s.role, Follower)
}

func TestALeaderDoesNotPauseByDefault(t *testing.T) {
	for _, interval := range []int{1, 2, 3} {
		cfg := Config{ElectionTicks: 10, HeartbeatTicks: interval}
		s := start(t, given{members: founders(1, 2, 3), cfg: cfg}).leads()
		before := s.leaderState.round
		for range 60 {
			s.ticks(1)
			for _, p := range s.leaderState.peers {
				s.gets(s.pulseOfAll(p.id))
			}
		}
		equal(t, "heartbeats in 60 ticks", int(s.leaderState.round-before), 60/interval)
	}
}
