package health

import "example.com/raftactor/node"

// leaderContact notices the outages of a member. Every follower loses its leader when that fails,
// which is no reason to doubt the follower. It is the member's own outage if
//
//   - the member has led, and another one has replaced it without a transfer,
//   - the leader that it has lost still leads, or
//   - it has had no leader for an election timeout, and has missed the election.
type leaderContact struct {
	// term is that of the last leader, or zero before the first.
	term node.Term
	// isLeading: this member is that leader, and has not begun a transfer.
	isLeading bool
	// isLost reports that the member has had no leader since the tick lostAt.
	isLost bool
	lostAt int64
}

// update takes the member's present state, and reports whether an outage has just ended.
func (c *leaderContact) update(now int64, s *node.Status, electionTicks int64) (wasOutage bool) {
	if s.Leader == node.None {
		if !c.isLost && c.term != 0 {
			c.isLost, c.lostAt = true, now
		}
		return false
	}
	isLeader := s.Role == node.Leader
	hasMissedElection := now-c.lostAt >= electionTicks && s.Vote == node.None
	wasOutage = c.isLeading || c.isLost && (s.Term == c.term || hasMissedElection)
	*c = leaderContact{term: s.Term, isLeading: isLeader && s.TransferTarget == node.None}
	return wasOutage && !isLeader
}
