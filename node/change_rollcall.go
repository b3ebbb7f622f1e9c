package node

// A RollCall is a membership change that needs fresh evidence.
//
// A leader notices the loss of a voter late, above all in a pause. If it removes another voter
// meanwhile, the group has no majority left, and cannot undo the change. So the first Step with a
// RollCall starts a heartbeat round, and only voters that reply to it count for the majority of the
// new configuration. While replies are missing, the node rejects the event with [ErrNoContact]:
// pass the same event again after later steps. Any other reply is as for Change alone.
type RollCall struct {
	// Change is an [*AddMember], a [*Demote] or a [*RemoveMember].
	Change Event

	// The node sets the rest at the start of the round.
	term   Term
	round  uint64
	commit Index
	// matches are those of the peers.
	matches map[ID]Index
}

func (*RollCall) isEvent() {}

// callRoll starts the round of a roll call, unless this leader has done so.
func (n *Node) callRoll(e *RollCall) {
	if e.term == n.hardState.Term {
		return
	}
	n.endPause() // a voter that does not reply is silent after an election timeout
	n.broadcastHeartbeat()
	e.term, e.round, e.commit = n.hardState.Term, n.leaderState.round, n.commit
	e.matches = map[ID]Index{}
	for _, p := range n.leaderState.peers {
		e.matches[p.id] = p.match
	}
}

// isAnsweredBy reports whether a peer has replied to the round. One that lacked committed entries
// must also have stored further ones, because a member whose disk hangs still replies. All peers
// have answered a nil roll call.
func (e *RollCall) isAnsweredBy(p *progress) bool {
	return e == nil || p.round >= e.round && (p.match >= e.commit || p.match > e.matches[p.id])
}
