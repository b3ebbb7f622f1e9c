package node

import "testing"

// TestClaimsThatContradictAreRefused: valid messages that contradict the state of the receiver.
func TestClaimsThatContradictAreRefused(t *testing.T) {
	leader := func(t *testing.T) *subject { return start(t, given{terms: []Term{1}}).leads() }
	follower := func(t *testing.T) *subject {
		s := start(t, given{id: 1, terms: []Term{1, 2, 2}}).follows(2, 2)
		s.gets(s.append(2, 2, c3, 3))
		return s
	}
	for name, c := range map[string]struct {
		make    func(*testing.T) *subject
		message func(s *subject) Message
		fault   Violation
	}{
		"acknowledgement beyond the log": {leader, func(s *subject) Message { return s.ack(2, s.last()+1) }, InvalidMatch},
		"snapshot beyond the log": {leader, func(s *subject) Message {
			return &InstallSnapshotReply{Header: s.re(2, 2), Match: s.last() + 1}
		}, ConflictingEntry},
		"round that has not begun": {leader, func(s *subject) Message {
			return &HeartbeatReply{Header: s.re(2, 2), Round: s.leaderState.round + 1}
		}, InvalidMatch},
		"append to a leader": {leader, func(s *subject) Message {
			return s.append(2, 2, Entry{}, 0)
		}, TwoLeaders},
		"heartbeat to a leader": {leader, func(s *subject) Message {
			return &Heartbeat{Header: s.from(2, 2), Round: 1}
		}, TwoLeaders},
		"offer to a leader": {leader, func(s *subject) Message {
			return s.offer(2, 2, metaAt(9, 1))
		}, TwoLeaders},
		"hand-over to a leader": {leader, func(s *subject) Message {
			return &TimeoutNow{Header: s.from(2, 2), Transfer: 1, LastIndex: 3}
		}, TwoLeaders},
		"append of a second leader": {follower, func(s *subject) Message {
			return s.append(3, 2, c3, 0)
		}, TwoLeaders},
		"heartbeat of a second leader": {follower, func(s *subject) Message {
			return &Heartbeat{Header: s.from(3, 2)}
		}, TwoLeaders},
		"heartbeat of a second leader, the first one silent": {func(t *testing.T) *subject {
			s := follower(t)
			s.timesOut()
			return s
		}, func(s *subject) Message {
			return &Heartbeat{Header: s.from(3, 2)}
		}, TwoLeaders},
		"append to a leader that has stepped down": {func(t *testing.T) *subject {
			s := leader(t)
			s.ticks(1)
			s.does(&Tick{Elapsed: 100})
			return s
		}, func(s *subject) Message {
			return s.append(2, s.hardState.Term, Entry{}, 0)
		}, TwoLeaders},
		"a term that no elections can have led to": {follower, func(s *subject) Message {
			return &Heartbeat{Header: s.from(3, 2+termJumpMax+1)}
		}, MalformedMessage},
		"another term in front, in a later term": {follower, func(s *subject) Message {
			return s.append(3, 9, command(2, 2, ""), 0, command(3, 2, "c3"))
		}, ConflictingEntry},
		"another entry, in a later term": {follower, func(s *subject) Message {
			return s.append(3, 9, command(2, 1, ""), 0, command(3, 9, "x"))
		}, ConflictingEntry},
		"another snapshot, in a later term": {follower, func(s *subject) Message {
			return s.offer(3, 9, metaAt(3, 5))
		}, ConflictingEntry},
		"acknowledgement beyond the log, by a stranger": {follower, func(s *subject) Message {
			return &Heartbeat{Header: s.from(9, 9), Commit: 5, Match: 5}
		}, InvalidMatch},
		"commit beyond the acknowledgement": {follower, func(s *subject) Message {
			return &Heartbeat{Header: s.from(2, 2), Commit: 2, Match: 1}
		}, MalformedMessage},
	} {
		t.Run(name, func(t *testing.T) {
			s := c.make(t)
			s.refuses(c.message(s), c.fault)
		})
	}
}

// TestUncommittedEntriesMayBeContradicted: that is how logs are made to agree.
func TestUncommittedEntriesMayBeContradicted(t *testing.T) {
	s := start(t, given{id: 2, terms: []Term{1, 2, 2}}).follows(1, 3)
	s.gets(s.append(1, 3, command(2, 1, ""), 2))
	wantNo(t, s.gets(s.append(1, 3, command(2, 1, ""), 2, command(3, 3, "x"))), "fault")
	equal(t, "log", s.holds(), "1@1{1 2 3} 2@1=c2 3@3=x")
}

func TestWhatIsBelowTheLogIsNotContradicted(t *testing.T) {
	s := start(t, given{id: 2, terms: []Term{1, 2, 2}, snapshot: 3, released: 3}).follows(1, 3)
	got := s.gets(s.append(1, 3, command(1, 1, ""), 4, command(2, 1, "c2"), command(3, 2, "c3"), command(4, 2, "c4"), command(5, 3, "x")))
	want(t, got,
		"apply 4@2=c4",
		"sync 2",
		"->1 AppendEntriesReply t3 match 5 commit 4")
}

func TestRepliesForAnotherRoleHaveNoEffect(t *testing.T) {
	for kind, message := range kinds {
		s := start(t, given{terms: []Term{1, 2}, hardState: HardState{Term: 5}})
		m := message(s, s.re(2, 5))
		if !isReply(m) {
			continue
		}
		before := s.state()
		want(t, s.gets(m))
		equal(t, kind+": state", s.state(), before)
	}
}

// TestStrangersNeedTheGroupID: otherwise, another group's system could lead this one. They get no
// reply, because it has the group id.
func TestStrangersNeedTheGroupID(t *testing.T) {
	for _, p := range parts() {
		for kind, message := range kinds {
			s := p.make(t)
			if s.ticks(1); s.group == 0 {
				continue // a joiner learns the id from any leader
			}
			m := message(s, s.re(9, s.hardState.Term+1))
			m.Head().Group = 0
			before := s.state()
			want(t, s.gets(m))
			equal(t, p.name+", "+kind+": state", s.state(), before)
		}
	}
}

func TestRepliesOfStrangersHaveNoEffect(t *testing.T) {
	for _, p := range parts() {
		for kind, message := range kinds {
			s := p.make(t)
			s.ticks(1)
			m := message(s, s.re(9, s.hardState.Term+1))
			if !isReply(m) {
				continue
			}
			before := s.state()
			want(t, s.gets(m))
			equal(t, p.name+", "+kind+": state", s.state(), before)
		}
	}
}
