package diskspace

import "example.com/raftactor/node"

// expectsSuccessor reports whether a leader whose disk is full will hand over to a voter that can
// commit a command of so many bytes. Until then, the command has to wait rather than fail: the
// group has room for it. Slow voters count, because room is not what they lack.
func (d *Tracker) expectsSuccessor(bytes int64) bool {
	s := d.Node.Status()
	count, mayLead := 0, false
	for i := range s.Peers {
		p := &s.Peers[i]
		report, hasLittleRoom := d.reports[p.ID]
		hasRoom := !hasLittleRoom || !report.IsFull && report.FreeBytes >= bytes
		if hasRoom && d.isLiveVoter(p) {
			count++
			mayLead = mayLead || d.maySucceed(p.Fitness)
		}
	}
	return mayLead && count > s.Configuration.VoterCount()/2
}

// maySucceed reports whether a voter may get the leadership soon. Voters of older releases are
// never chosen, and neither are those whose machines hang.
func (d *Tracker) maySucceed(f node.Fitness) bool {
	hangs := f.Condition == node.ConditionStalled && !f.DiskStalled &&
		int(f.DelayTicks) >= d.Config.Ticks(d.Config.RequestTimeout)
	return f.Condition != 0 && !hangs
}
