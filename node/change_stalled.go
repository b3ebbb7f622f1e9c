package node

// progressTimeouts is the wait for the progress of a voter's disk or machine, in election timeouts.
// With the defaults, it ends before the timeout of a request, which a slower one would miss, too.
const progressTimeouts = 8

// checkSuccessors checks a configuration without the vote of this leader. A voter whose machine
// hangs still stores entries, so it answers a roll call. If all remaining voters are like that, the
// group would lose the only member that serves. A machine that is only behind shows progress during
// the roll call, and a leader that is stalled itself is no loss.
func (n *Node) checkSuccessors(c Configuration, call *RollCall) error {
	if n.fitness().Condition == Stalled {
		return nil
	}
	for _, m := range c.Members {
		if m.Suffrage != Voter || !n.hasAnswered(m.ID, call) {
			continue
		}
		p := n.leaderState.progress(m.ID)
		if p.fitness.Condition != Stalled || p.appliedAt > call.since {
			return nil
		}
	}
	if n.clock < call.since+progressTimeouts*uint64(n.cfg.ElectionTicks) {
		n.endPause() // the replies to heartbeats have the progress of the machines
		return ErrNoContact
	}
	return membershipError(n.id, "the machines of the remaining voters are stalled: restart their "+
		"processes first, or force the change")
}
