package diskspace

import "example.com/raftactor/node"

// expectsSuccessor reports whether this leader, whose disk is full, can expect to transfer its
// leadership to a voter that can commit a command of the given size. If so, the command should be
// retried rather than fail, because the group has space for it. Slow voters count towards the
// majority, as long as they have space.
func (t *Tracker) expectsSuccessor(bytes int64) bool {
	s := t.member.Node.Status()
	count, mayLead := 0, false
	for i := range s.Peers {
		p := &s.Peers[i]
		report, isLowOnSpace := t.reports[p.ID]
		hasSpace := !isLowOnSpace || !report.IsFull && report.FreeBytes >= bytes
		if hasSpace && t.isLiveVoter(p) {
			count++
			mayLead = mayLead || t.mayBecomeLeader(p.Fitness)
		}
	}
	return mayLead && count > s.Configuration.VoterCount()/2
}

// mayBecomeLeader reports whether a voter with fitness f may soon be chosen as the leader's
// successor. A voter is never chosen if its state machine hangs, or if it reports no condition.
func (t *Tracker) mayBecomeLeader(f node.Fitness) bool {
	hangs := f.Condition == node.ConditionStalled && !f.DiskStalled &&
		int(f.DelayTicks) >= t.member.Config.Ticks(t.member.Config.RequestTimeout)
	return f.Condition != 0 && !hangs
}
