package raft

import "example.com/raftactor/node"

// probationTimeouts is the length of the first probation, in election timeouts, and
// probationTimeoutsMax that of the longest. After that long without a stall, the next one is the
// first again.
const probationTimeouts, probationTimeoutsMax = 10, 640

// A probation keeps a member that was stalled from asking for the leadership. Without work it looks
// healthy, so it would take the leadership, stall, and lose it again and again. Times are in ticks.
type probation struct {
	// electionTicks is the election timeout.
	electionTicks int64
	// length is that of the last probation, and until its end. until is zero once it is over.
	length, until int64
	// endedAt is the time at which the last one was over.
	endedAt int64
	// suspectsDisk: the probation ends only after a probe of the disk. probe is the number of the
	// sync that it waits for, or zero.
	suspectsDisk bool
	probe        uint64
}

func (p *probation) isActive() bool { return p.until != 0 }

// doubtsDisk reports whether the disk has stalled, and has not proved to be fast since.
func (p *probation) doubtsDisk() bool { return p.suspectsDisk || p.probe != 0 }

// update takes the member's present state, and reports whether to probe the disk now.
func (p *probation) update(now int64, s *node.Status, isStalled, isDisk bool) (mustProbe bool) {
	isLeader := s.Role == node.Leader
	switch {
	case isStalled:
		p.extend(now, isLeader)
		p.suspectsDisk = p.suspectsDisk || isDisk
	case !p.isActive() || now < p.until:
	case p.suspectsDisk && !isLeader:
		p.suspectsDisk = false
		return true
	case s.UnsyncedSeq == 0 || s.UnsyncedSeq > p.probe:
		p.until, p.endedAt, p.suspectsDisk, p.probe = 0, now, false, 0
	}
	return false
}

// extend lets the probation begin now. Its length doubles with each relapse: if a probe is slow, or
// if the member stalls again as the leader.
func (p *probation) extend(now int64, isLeader bool) {
	lengthMax := probationTimeoutsMax * p.electionTicks
	switch {
	case p.length == 0 || !p.isActive() && now-p.endedAt >= lengthMax:
		p.length = probationTimeouts * p.electionTicks
	case p.probe != 0 || isLeader && !p.isActive():
		p.length = min(2*p.length, lengthMax)
	}
	p.until, p.probe = now+p.length, 0
}
