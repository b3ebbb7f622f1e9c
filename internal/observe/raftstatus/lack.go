package raftstatus

import "example.com/raftactor/raftpb"

// LackWithout returns what the group would lose if member id stopped: its majority, its last
// working state machine, or the connections for an election. It relies only on statuses. A disk or
// a state machine that has just begun to hang shows only when the leader actively checks its voters
// (a roll call). Voters with full disks store no commands, but a majority of them still serves
// reads.
func (r Ranking) LackWithout(id uint64) raftpb.StopChecked_Lack {
	stopped := r.Stopping(id)
	now, rest := r.Tally(), stopped.Tally()
	needed := now.Needed()
	switch {
	case now.Storing >= needed && rest.Storing < needed,
		now.Running >= needed && rest.Running < needed:
		return raftpb.StopChecked_MAJORITY
	case now.Spare() < 0:
	case rest.Applying == 0:
		return raftpb.StopChecked_MACHINE
	case rest.Eligible == 0, rest.Electing < needed:
		return raftpb.StopChecked_LINKS
	}
	return raftpb.StopChecked_NOTHING
}

// HasRoom reports whether a majority of the voters stores commands, and is not about to refuse them
// for lack of disk space.
func (r Ranking) HasRoom() bool {
	count := 0
	for _, m := range r {
		if m.Voter && m.Fault.Stores() && !Has(m.Own, raftpb.Problem_DISK_NEARLY_FULL) {
			count++
		}
	}
	return count >= r.Tally().Needed()
}
