package nodetest

import (
	"fmt"

	"example.com/raftactor/node"
)

// checkCandidate checks that a member that has just become a candidate had a reason: its leader has
// confirmed a transfer, it was the leader and has discarded its uncommitted entries, or a majority
// has granted it pre-votes in the current round (§9.6).
func (v *view) checkCandidate(n *node.Node, was *view, event node.Event) error {
	if v.role != node.Candidate || v.term == was.term {
		return nil
	}
	if e, ok := event.(*node.Receive); ok && was.role == node.Follower {
		if reply, ok := e.Message.(*node.PreVoteReply); ok && reply.Granted {
			return nil
		}
	}
	if _, ok := event.(*node.FollowersFull); ok && was.role == node.Leader {
		return nil
	}
	grants := 0
	configuration := n.Configuration()
	for _, voter := range configuration.Members {
		if voter.Suffrage == node.Voter && (voter.ID == v.member.id || v.votes[voter.ID]) {
			grants++
		}
	}
	if grants <= configuration.VoterCount()/2 {
		return fmt.Errorf("member %d stands for election by %d pre-votes of %v", v.member.id,
			grants, configuration)
	}
	return nil
}

// checkNewLeader checks a member that has just been elected.
func (k *checker) checkNewLeader(m *Member, was, v *view) error {
	if v.role != node.Leader || was.role == node.Leader && was.term == v.term {
		return nil
	}
	if err := k.elected(v.member, v.term, m.log.written); err != nil {
		return err
	}
	return k.checkVotes(m, v)
}

// elected records a new leader. It returns an error if the term already has a leader, or if the new
// leader lacks entries that were committed in earlier terms (§3.6.3).
func (k *checker) elected(l memberIncarnation, term node.Term, log *node.MemoryLog) error {
	if other, ok := k.leaders[term]; ok {
		return fmt.Errorf("election safety: member %d leads term %d, as did member %d", l.id, term,
			other.id)
	}
	k.leaders[term] = l
	for i := k.end(); i > 0; i-- {
		c := k.at(i)
		if c.by >= term {
			continue // committed by a later leader, after the votes for this one
		}
		if !holds(log, position{i, c.entry.Term}) {
			return fmt.Errorf("leader completeness: member %d leads term %d without index %d of "+
				"term %d, which was committed in term %d", l.id, term, i, c.entry.Term, c.by)
		}
		break
	}
	return nil
}

// checkVotes checks that enough voters have sent their votes to a member that has been elected.
func (k *checker) checkVotes(m *Member, v *view) error {
	votes := 0
	configuration := m.node.Configuration()
	founds := m.log.written.LastIndex() == 2 && m.log.written.Snapshot().ConfigurationIndex < 2
	for _, voter := range configuration.Members {
		if voter.Suffrage != node.Voter {
			continue
		}
		if voter.ID == m.id {
			if hard := m.log.durable.HardState(); hard.Term == v.term && hard.Vote == m.id {
				votes++
			}
			continue
		}
		if k.votedFor(voter, v) {
			votes++
		}
	}
	if entries, _ := m.log.written.Configurations(); founds && len(entries) > 0 &&
		entries[len(entries)-1].Index == 2 &&
		votes < configuration.VoterCount() {
		return fmt.Errorf("member %d founds the group in term %d by %d votes of %v", m.id, v.term,
			votes, configuration)
	}
	if votes <= configuration.VoterCount()/2 {
		return fmt.Errorf("member %d leads term %d by %d votes of %v", m.id, v.term, votes,
			configuration)
	}
	return nil
}

// votedFor reports whether a voter has sent its vote for a member. If the configuration does not
// name the voter's incarnation, any incarnation counts.
func (k *checker) votedFor(voter node.Member, v *view) bool {
	if voter.Incarnation != 0 {
		return k.ballots[ballot{memberIncarnation{voter.ID, voter.Incarnation}, v.term}] == v.member
	}
	for b, candidate := range k.ballots {
		if b.voter.id == voter.ID && b.term == v.term && candidate == v.member {
			return true
		}
	}
	return false
}

// checkSent checks a message at the moment that it is sent: whatever it promises must be durable on
// the sender.
func (k *checker) checkSent(m *Member, message node.Message) error {
	h := message.Head()
	durable := m.log.durable
	hard := durable.HardState()
	lacking := func(what string) error {
		return fmt.Errorf("member %d promises %s, and that is not durable: durable are term %d, "+
			"vote %d, entries to %d: %s",
			m.id, what, hard.Term, hard.Vote, durable.LastIndex(), FormatMessage(message))
	}
	switch a := message.(type) {
	case *node.RequestVote:
		if hard.Term < h.Term || hard.Term == h.Term && hard.Vote != m.id {
			return lacking("its vote to itself")
		}
		return k.voted(memberIncarnation{m.id, h.FromIncarnation}, h.Term,
			memberIncarnation{m.id, h.FromIncarnation})
	case *node.PreVote:
		if v := k.views[m.id]; v.round != a.Round {
			v.round = a.Round
			clear(v.votes)
		}
	case *node.RequestVoteReply:
		if !a.Granted || h.FromIncarnation == m.log.outdated {
			return nil
		}
		if hard.Term < h.Term || hard.Term == h.Term &&
			(hard.Vote != h.To || hard.VoteIncarnation != h.ToIncarnation) {
			return lacking("a vote")
		}
		return k.voted(memberIncarnation{m.id, h.FromIncarnation}, h.Term,
			memberIncarnation{h.To, h.ToIncarnation})
	case *node.AppendEntriesReply:
		if a.Success && !k.agrees(m, h, a.Match) {
			return lacking("entries")
		}
	case *node.InstallSnapshotReply:
		if a.Match > 0 && !k.agrees(m, h, a.Match) {
			return lacking("a snapshot")
		}
	case *node.ReadIndexReply:
		if v := k.views[m.id]; v.term == h.Term && v.role == node.Leader {
			return k.checkConfirmed(v, k.requested[request{
				memberIncarnation{h.To, h.ToIncarnation},
				h.Term, a.Batch,
			}])
		}
	case *node.HeartbeatReply:
		if a.Round > 0 && hard.Term < h.Term {
			return lacking("to follow in its term")
		}
	case *node.AppendEntries, *node.Heartbeat, *node.InstallSnapshot, *node.TimeoutNow:
		if hard.Term < h.Term {
			return lacking("to lead its term")
		}
	}
	return nil
}

// agrees reports whether a member's durable log matches, up to index match, the log of the leader
// to which it acknowledges that index. If that leader is gone, only the durability of the term and
// the length of the log are checked.
func (k *checker) agrees(m *Member, h *node.Header, match node.Index) bool {
	durable := m.log.durable
	hard := durable.HardState()
	switch {
	case hard.Term < h.Term:
		return false
	case hard.Term > h.Term:
		return true // a later term may have replaced the acknowledged entries
	case durable.LastIndex() < match:
		return false
	}
	leader := k.views[h.To]
	if leader == nil || leader.role != node.Leader || leader.term != h.Term {
		return true
	}
	term, err := leader.log.Term(match)
	return err != nil || holds(durable, position{match, term})
}

// voted records a vote that was sent. It returns an error for a second vote in the same term
// (§3.6.1).
func (k *checker) voted(voter memberIncarnation, term node.Term,
	candidate memberIncarnation,
) error {
	b := ballot{voter, term}
	if other, ok := k.ballots[b]; ok && other != candidate {
		return fmt.Errorf("member %d has voted in term %d for %+v, and now for %+v", voter.id, term,
			other, candidate)
	}
	k.ballots[b] = candidate
	return nil
}

// checkDurable checks the state that has become durable: the term and the vote must not regress,
// even across restarts.
func (k *checker) checkDurable(m *Member) error {
	if m.log.Incarnation() == m.log.outdated {
		return nil
	}
	s := k.storages[memberIncarnation{m.id, m.log.Incarnation()}]
	was, now := s.hardState, m.log.durable.HardState()
	s.hardState = now
	if now.Term < was.Term || now.Term == was.Term && was.Vote != node.None &&
		(now.Vote != was.Vote || now.VoteIncarnation != was.VoteIncarnation) {
		return fmt.Errorf("member %d: its storage held %+v, and now %+v", m.id, was, now)
	}
	return nil
}
