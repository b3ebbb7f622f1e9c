package node

import "testing"

// holder follows member 1 in term 3, and has committed 1@1 2@1 3@2 4@2.
func holder(t *testing.T, g given) *subject {
	g.id, g.terms, g.commit = 2, []Term{1, 2, 2}, 4
	return start(t, g).follows(1, 3)
}

// confirm is the reply of the leader to the newest request for a read index.
func (s *subject) confirm(index Index) Message {
	return &ReadIndexReply{Header: s.re(1, 3), Batch: s.reads.request, Index: index}
}

const contradictionReply = "->1 AppendEntriesReply t3 rejected 0 hint 0@0 commit 4"

func TestAContradictedMemberServesNoReadsAndInformsItsLeader(t *testing.T) {
	compacted := given{snapshot: 4, released: 4}
	for name, c := range map[string]struct {
		given   given
		message func(*subject) Message
	}{
		"another previous entry": {given{}, func(s *subject) Message {
			return s.append(1, 3, empty(3, 3), 3)
		}},
		"a lower term of the previous entry": {given{}, func(s *subject) Message {
			return s.append(1, 3, empty(3, 1), 0)
		}},
		"another entry": {given{}, func(s *subject) Message {
			return s.append(1, 3, empty(2, 1), 2, empty(3, 3))
		}},
		"another compacted entry": {compacted, func(s *subject) Message {
			return s.append(1, 3, empty(2, 1), 2, empty(3, 3))
		}},
		"another snapshot":    {given{}, func(s *subject) Message { return s.offer(1, 3, metaAt(4, 3)) }},
		"a lower read index":  {compacted, func(s *subject) Message { return s.confirm(3) }},
		"an equal read index": {given{}, func(s *subject) Message { return s.confirm(4) }},
	} {
		t.Run(name, func(t *testing.T) {
			s := holder(t, c.given)
			s.does(&ReadIndex{ID: 1})
			got := s.gets(c.message(s))
			wantSome(t, got, "read 1 failed")
			wantSome(t, got, "fault of 1: conflict with committed entries")
			wantSome(t, got, contradictionReply)
			equal(t, "ContradictedBy", s.Status().ContradictedBy, 1)
			wantSome(t, s.does(&ReadIndex{ID: 2}), "read 2 failed")

			got = s.gets(&Heartbeat{Header: s.from(1, 3), Round: 1})
			wantSome(t, got, "fault of 1: conflict with committed entries")
			wantSome(t, got, contradictionReply)
		})
	}
}

// A member that has forgotten its vote can elect a second leader in a term.
func TestALowerReadIndexContradictsInTheSameTerm(t *testing.T) {
	s := start(t, given{id: 2, terms: []Term{3, 3, 3}, commit: 4}).follows(1, 3)
	s.does(&ReadIndex{ID: 1})
	wantSome(t, s.gets(s.confirm(3)), "read 1 failed")
}

func TestAReadIndexMayBeBelowALaterCommit(t *testing.T) {
	s := holder(t, given{})
	s.does(&ReadIndex{ID: 1})
	s.gets(s.append(1, 3, empty(4, 2), 6, empty(5, 3), empty(6, 3)))
	want(t, s.gets(s.confirm(5)), "read 1 ready at 5")
}

func TestALateReadIndexContradictsNoLaterRead(t *testing.T) {
	s := holder(t, given{})
	s.does(&ReadIndex{ID: 1})
	late := s.confirm(5)
	s.gets(late)
	s.gets(s.append(1, 3, empty(4, 2), 6, empty(5, 3), empty(6, 3)))
	s.does(&ReadIndex{ID: 2})
	want(t, s.gets(late))
}

func TestAContradictedMemberKeepsItsEntries(t *testing.T) {
	s := holder(t, given{})
	s.gets(s.append(1, 3, empty(3, 3), 3))
	before, offer := s.holds(), s.offer(1, 3, metaAt(9, 3))
	want(t, s.gets(offer))
	want(t, s.does(&SnapshotReceived{Message: offer}))
	equal(t, "log", s.holds(), before)
}

func TestAContradictionEndsWithAMatchingLog(t *testing.T) {
	s := holder(t, given{})
	s.gets(s.append(1, 3, empty(3, 3), 3))
	s.follows(3, 4)
	s.gets(s.append(3, 4, empty(2, 1), 2))
	equal(t, "ContradictedBy after a match of older entries", s.Status().ContradictedBy, 1)
	s.gets(s.append(3, 4, empty(4, 2), 4))
	equal(t, "ContradictedBy", s.Status().ContradictedBy, None)
	wantSome(t, s.does(&ReadIndex{ID: 1}), "->3 ReadIndexRequest")
}

func TestAContradictionEndsWithTheOwnElection(t *testing.T) {
	s := holder(t, given{})
	s.gets(s.append(1, 3, empty(3, 3), 3))
	equal(t, "ContradictedBy", s.becomes(Leader).Status().ContradictedBy, None)
}

func TestALeaderReportsAContradictedFollowerAndProbesIt(t *testing.T) {
	s := start(t, given{terms: []Term{1}}).leads()
	want(t, s.gets(&AppendEntriesReply{Header: s.re(2, 2), Commit: 3}),
		"fault of 2: conflict with committed entries: has committed other entries than the leader, "+
			"up to index 3, and serves no reads")
	want(t, s.gets(s.pulse(2)), "->2 AppendEntries t2 prev 3@2 commit 3:")
}

func TestALeaderShowsItsEndToAFollowerThatHasCommittedMore(t *testing.T) {
	const fault = "fault of 2: conflict with committed entries: has committed index 9, but the " +
		"leader's log ends at 3"
	s := start(t, given{terms: []Term{1}}).leads()
	want(t, s.gets(&HeartbeatReply{Header: s.re(2, 2), Commit: 9}),
		fault, "->2 AppendEntries t2 prev 3@2 commit 0:")
	want(t, s.gets(&AppendEntriesReply{Header: s.re(2, 2), Commit: 9}), fault)
}
