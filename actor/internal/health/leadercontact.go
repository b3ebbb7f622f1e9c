package health

import "example.com/raftactor/node"

// leaderContact detects outages: periods in which this member was cut off from its group. Losing
// the leader is not enough evidence, because all followers lose a leader that fails. The member
// itself was cut off if
//
//   - it was the leader, and a peer replaced it without a leadership transfer,
//   - it lost contact with a leader that turns out to be still leading, or
//   - it had no leader for an election timeout, and did not vote in the election.
type leaderContact struct {
	// term is the term of the last known leader, or zero if the member has not seen a leader yet.
	term node.Term
	// isLeading is true if this member is the last known leader, and had not begun a leadership
	// transfer.
	isLeading bool
	// isLost is true if the member has had no leader since the tick lostAt.
	isLost bool
	lostAt int64
}

// update records the node's current status. It reports whether the member has just found a leader
// again after being cut off from its group.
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
