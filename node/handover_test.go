package node

import "testing"

// reports is a follower's reply with a fitness, after it has applied the whole log.
func (s *subject) reports(id ID, f Fitness) {
	s.tb.Helper()
	s.gets(s.ack(id, s.last()))
	reply := s.pulse(id).(*HeartbeatReply)
	reply.Fitness, reply.Applied = f, s.last()
	s.gets(reply)
}

// leaderWithFitness returns member 1 as the leader. Its machine has not applied the last command.
func leaderWithFitness(t *testing.T, own, second, third Fitness) *subject {
	s := start(t, given{}).leads()
	s.ticks(s.cfg.HeartbeatTicks)
	s.proposes("a")
	s.syncs()
	s.does(&own)
	s.reports(2, second)
	s.reports(3, third)
	return s
}

func TestALeaderHandsOverToABetterOne(t *testing.T) {
	fit, never := Fitness{Condition: ConditionFit}, Fitness{Condition: ConditionFit, Priority: NeverLeads}
	preferred := func(c Condition, priority int16) Fitness { return Fitness{Condition: c, Priority: priority} }
	late := func(ticks uint32) Fitness { return Fitness{Condition: ConditionFit, DelayTicks: ticks} }
	stalled := func(ticks uint32) Fitness { return Fitness{Condition: ConditionStalled, DelayTicks: ticks} }
	for name, c := range map[string]struct {
		own, second, third Fitness
		want               ID
	}{
		"equals":                              {fit, fit, fit, None},
		"the highest priority":                {fit, preferred(ConditionFit, 1), preferred(ConditionFit, 2), 3},
		"the highest fit one":                 {fit, preferred(ConditionFit, 1), preferred(ConditionReluctant, 2), 2},
		"a lower priority":                    {preferred(ConditionFit, 2), preferred(ConditionFit, 1), Fitness{}, None},
		"slow is not stalled":                 {Fitness{Condition: ConditionSlow, DelayTicks: 15}, fit, fit, None},
		"stalled":                             {stalled(20), preferred(ConditionReluctant, 9), fit, 3},
		"stalled, and none is fit":            {stalled(20), preferred(ConditionReluctant, 0), never, 2},
		"stalled everywhere":                  {stalled(60), stalled(60), stalled(50), None},
		"all were slow":                       {stalled(60), late(50), late(21), None},
		"far slower than the others":          {stalled(90), stalled(31), stalled(30), 3},
		"stalled beside an old member":        {stalled(20), never, Fitness{}, 3},
		"only one that never leads is faster": {stalled(60), stalled(60), never, 3},
		"never leads before a slow one":       {stalled(60), Fitness{Condition: ConditionSlow}, never, 3},
		"never leads, and is not slow":        {never, never, Fitness{Condition: ConditionSlow}, None},
		"never leads":                         {never, never, preferred(ConditionReluctant, 0), 3},
		"never leads, and is faster":          {never, never, late(9), 3},
		"no other one can lead":               {never, never, stalled(20), None},
	} {
		t.Run(name, func(t *testing.T) {
			s := leaderWithFitness(t, c.own, c.second, c.third)
			s.ticks(1)
			equal(t, "successor", s.transfer.target, c.want)
		})
	}
}

// A follower reports its peak, and a leader its present delay, so equal disks differ.
func TestAPriorityWaitsOnlyIfItIsMuchSlowerThanTheLeader(t *testing.T) {
	preferred := Fitness{Condition: ConditionFit, Priority: 1, DelayTicks: 9}
	for delay, want := range map[uint32]ID{0: None, 5: 2} {
		own := Fitness{Condition: ConditionFit, DelayTicks: delay}
		s := leaderWithFitness(t, own, preferred, own)
		s.ticks(1)
		equal(t, "successor", s.transfer.target, want)
	}
}

func TestAFollowerThatHasNotReachedASlowCommandIsNoSuccessor(t *testing.T) {
	stalled := Fitness{Condition: ConditionStalled, DelayTicks: 20}
	s := leaderWithFitness(t, stalled, stalled, stalled)
	s.does(&MachineApplied{Index: s.last() - 1})
	reply := s.pulse(2).(*HeartbeatReply)
	reply.Fitness, reply.Applied = Fitness{Condition: ConditionFit}, s.last()-1
	s.gets(reply)
	wantNo(t, s.ticks(1), "->2 TimeoutNow")
}

// Under load, no follower is ever ahead of a leader whose machine runs.
func TestADivergedLeaderWaitsForNoSuccessorToGetAhead(t *testing.T) {
	for isDiverged, want := range map[bool]ID{false: None, true: 2} {
		stalled := Fitness{Condition: ConditionStalled, DelayTicks: 20}
		s := leaderWithFitness(t, stalled, stalled, stalled)
		s.does(&Fitness{Condition: ConditionStalled, DelayTicks: 20, Diverged: isDiverged})
		reply := s.pulse(2).(*HeartbeatReply)
		reply.Fitness = Fitness{Condition: ConditionFit}
		s.gets(reply)
		s.ticks(1)
		equal(t, "successor", s.transfer.target, want)
	}
}

func TestFailedHandOversBecomeRarer(t *testing.T) {
	fit, preferred := Fitness{Condition: ConditionFit}, Fitness{Condition: ConditionFit, Priority: 1}
	s := leaderWithFitness(t, fit, preferred, fit)
	for range 100 * s.cfg.ElectionTicks {
		s.ticks(1)
		s.reports(2, preferred)
	}
	equal(t, "transfers", s.transfer.id, 7)
}

func TestAPlacedLeaderGivesWayOnlyIfItStalls(t *testing.T) {
	fit := Fitness{Condition: ConditionFit}
	s := leaderWithFitness(t, fit, Fitness{Condition: ConditionFit, Priority: 1}, fit)
	s.does(&TransferLeadership{Target: 1, Purpose: TransferPlaces})
	wantNo(t, s.ticks(1), "->2 TimeoutNow")
	s.does(&Fitness{Condition: ConditionStalled, DelayTicks: 20})
	wantSome(t, s.ticks(1), "->2 TimeoutNow")
}

func TestATransferThatWouldBeUndoneIsRejected(t *testing.T) {
	for name, c := range map[string]struct {
		target  Fitness
		purpose TransferPurpose
		want    ID
	}{
		"never leads":               {Fitness{Condition: ConditionFit, Priority: NeverLeads}, TransferPlaces, None},
		"stalled":                   {Fitness{Condition: ConditionStalled, Priority: 1, DelayTicks: 20}, TransferYields, None},
		"reluctant":                 {Fitness{Condition: ConditionReluctant}, TransferPlaces, 2},
		"reluctant, for balance":    {Fitness{Condition: ConditionReluctant, Priority: 1}, TransferBalances, None},
		"equal, for balance":        {Fitness{Condition: ConditionFit, Priority: 1}, TransferBalances, 2},
		"an old release's balancer": {Fitness{}, TransferBalances, None},
	} {
		t.Run(name, func(t *testing.T) {
			s := leaderWithFitness(t, Fitness{Condition: ConditionFit, Priority: 1}, c.target, Fitness{})
			s.does(&TransferLeadership{Target: 2, Purpose: c.purpose})
			equal(t, "target", s.transfer.target, c.want)
		})
	}
}

func TestOnlyALeaderThatMustGoGivesWayToAVoterThatLacksAConnection(t *testing.T) {
	fit := Fitness{Condition: ConditionFit}
	for name, c := range map[string]struct {
		own  Fitness
		want ID
	}{
		"a lower priority": {fit, None},
		"stalled":          {Fitness{Condition: ConditionStalled, DelayTicks: 20}, 2},
		"never leads":      {Fitness{Condition: ConditionFit, Priority: NeverLeads}, 2},
	} {
		t.Run(name, func(t *testing.T) {
			cutFromThird := Fitness{Condition: ConditionFit, Priority: 1, Disconnected: 0b100}
			s := leaderWithFitness(t, c.own, cutFromThird, fit)
			s.ticks(1)
			equal(t, "successor", s.transfer.target, c.want)
		})
	}
}

func TestAFollowerAnnouncesANewCondition(t *testing.T) {
	s := start(t, given{id: 2}).follows(1, 2)
	s.gets(&Heartbeat{Header: s.from(1, 2), Round: 1})
	wantSome(t, s.does(&Fitness{Condition: ConditionStalled, DelayTicks: 20}), "->1 HeartbeatReply")
	want(t, s.does(&Fitness{Condition: ConditionStalled, DelayTicks: 30}))
}

func TestAMemberThatNeverLeadsIgnoresATransfer(t *testing.T) {
	s := start(t, given{id: 2}).follows(1, 2)
	s.does(&Fitness{Condition: ConditionFit, Priority: NeverLeads})
	want(t, s.gets(&TimeoutNow{Header: s.from(1, 2), Transfer: 1, LastIndex: s.last()}))
}

func TestALateVoteCounts(t *testing.T) {
	s := start(t, given{}).becomes(Candidate)
	s.timesOut()
	equal(t, "role", s.role, PreCandidate)
	s.gets(s.voteGrant(2))
	equal(t, "role", s.role, Leader)
	s.ticks(2 * s.cfg.ElectionTicks) // no reply
	s.gets(s.voteGrant(3))
	equal(t, "leads its term again", s.role == Leader, false)
}

// Member 2 needs entries from the leader's disk, so only member 3 can bring it up to date.
func TestALeaderWithAStalledDiskGivesWayToAVoterThatNeverLeads(t *testing.T) {
	s := start(t, given{}).leads()
	s.proposes("a")
	s.syncs()
	s.gets(s.ack(3, s.last()))
	s.proposes("b") // never synced
	s.gets(s.ack(3, s.last()))
	for range 2 * (s.cfg.DiskStallTicks + s.cfg.ElectionTicks) {
		s.reports(3, Fitness{Condition: ConditionFit, Priority: NeverLeads})
		if s.ticks(1); s.transfer.target == 3 {
			third := start(t, given{id: 3}).follows(1, 2)
			third.does(&Fitness{Condition: ConditionFit, Priority: NeverLeads})
			request := &TimeoutNow{Header: third.from(1, 2), Transfer: s.transfer.id, LastIndex: third.last()}
			wantSome(t, third.gets(request), "->1 PreVote")
			return
		}
	}
	t.Errorf("no transfer to member 3; the disk is stalled: %v", s.isDiskStalled())
}

func TestADivergedLeaderGivesWayToAnyVoterThatIsNotStalled(t *testing.T) {
	leader := Fitness{Condition: ConditionStalled, DelayTicks: 20, Diverged: true}
	slow := Fitness{Condition: ConditionSlow, DelayTicks: 15}
	equal(t, "a slow voter", leadsBetter(slow, leader, true), true)
	stalled := Fitness{Condition: ConditionStalled}
	equal(t, "a stalled voter", leadsBetter(stalled, leader, true), false)
}

func TestADivergedMemberIgnoresEvenATransferThatInsists(t *testing.T) {
	s := start(t, given{id: 2}).follows(1, 2)
	s.does(&Fitness{Condition: ConditionStalled, Diverged: true})
	request := &TimeoutNow{Header: s.from(1, 2), Transfer: 1 | transferInsists, LastIndex: s.last()}
	want(t, s.gets(request))
}

func TestADivergedMemberCampaignsAfterAllOthers(t *testing.T) {
	s := start(t, given{id: 2}).follows(1, 2)
	s.does(&Fitness{Condition: ConditionStalled, Diverged: true})
	s.ticks(2*s.cfg.ElectionTicks - 1)
	equal(t, "role after the longest timeout of others", s.role, Follower)
	s.ticks(s.cfg.ElectionTicks + 1)
	equal(t, "role", s.role, PreCandidate)
}
