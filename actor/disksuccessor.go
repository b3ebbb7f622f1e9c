package raft

import (
	"time"

	"example.com/raftactor/node"
)

// expectsSuccessor reports whether a leader whose disk is full will hand over to a voter that can
// commit a command of so many bytes. Until then, the command has to wait rather than fail: the
// group has room for it. Voters that hang do not count, and older ones are never chosen.
func (d *diskRoom) expectsSuccessor(bytes int64) bool {
	s := d.node.Status()
	count, mayLead := 0, false
	for i := range s.Peers {
		p := &s.Peers[i]
		report, hasLittleRoom := d.reports[p.ID]
		delay := time.Duration(p.Fitness.DelayTicks) * d.cfg.TickInterval
		isLive := p.TicksSinceContact <= uint64(d.cfg.ticks(d.cfg.ElectionTimeout))
		hasRoom := !hasLittleRoom || !report.IsFull && report.FreeBytes >= bytes
		if s.Configuration.IsVoter(p.ID) && isLive && hasRoom && !d.cfg.isTooLate(delay) {
			count++
			mayLead = mayLead || p.Fitness.Condition != 0 && p.Fitness.Priority != node.NeverLeads
		}
	}
	return mayLead && count > s.Configuration.VoterCount()/2
}
