package health

import "example.com/raftactor/node"

// probationTimeouts is the length of the first probation, in election timeouts, and
// probationTimeoutsMax that of the longest. After that long without a doubt, the next one is the
// first again.
const probationTimeouts, probationTimeoutsMax = 10, 640

// A doubt is the reason for a probation.
type doubt int

const (
	noDoubt doubt = iota
	// stall: the machine was stalled, or the disk was full.
	stall
	// diskStall: a write was stalled. The probation then ends only after a probe of the disk.
	diskStall
	// freeze: the process was suspended for an election timeout.
	freeze
	// outage: the group has gone on without the member. See [leaderContact].
	outage
)

// cause returns the doubt as the reason for which a member is unfit to lead.
func (d doubt) cause() string {
	switch d {
	case freeze:
		return "its process was frozen a short time ago"
	case outage:
		return "it was cut off from its group a short time ago"
	}
	return "it was stalled a short time ago"
}

// A probation keeps a member from getting the leadership after a doubt. Between two stalls, freezes
// or outages, the member looks healthy. It would take the leadership again and again, and each loss
// would stop the group's writes. Times are in ticks.
type probation struct {
	// electionTicks is the election timeout.
	electionTicks int64
	// doubt is the latest one, or noDoubt once the probation is over.
	doubt doubt
	// doubtedAt is the time of the last doubt, and length that of the probation after it.
	doubtedAt, length int64
	// hasStalledAsLeader reports that one of the doubts of this probation has held up the group.
	hasStalledAsLeader bool
	// suspectsDisk: the probation ends only after a probe of the disk. probe is the number of the
	// sync that it waits for, or zero.
	suspectsDisk bool
	probe        uint64
}

func (p *probation) isActive() bool { return p.doubt != noDoubt }

func (p *probation) end() int64 { return p.doubtedAt + p.length }

// condition returns the best one that the member may report. A member that has stalled as the
// leader ranks as slow, so that even a voter that never leads does not return the leadership to it.
func (p *probation) condition() node.Condition {
	switch {
	case p.hasStalledAsLeader:
		return node.ConditionSlow
	case p.isActive():
		return node.ConditionReluctant
	}
	return node.ConditionFit
}

// doubtsDisk reports whether the disk has stalled, and has not proved to be fast since.
func (p *probation) doubtsDisk() bool { return p.suspectsDisk || p.probe != 0 }

// doubtsProcess reports whether the doubt also concerns the other members of the process, which
// share its disk and its network.
func (p *probation) doubtsProcess() bool {
	return p.doubtsDisk() || p.doubt == freeze || p.doubt == outage
}

// update takes the member's present state, and reports whether to probe the disk now.
func (p *probation) update(now int64, s *node.Status, d doubt) (mustProbe bool) {
	switch {
	case d != noDoubt:
		p.begin(now, d)
		p.hasStalledAsLeader = p.hasStalledAsLeader || s.Role == node.Leader && d != freeze
	case !p.isActive() || now < p.end():
	case p.suspectsDisk && s.Role != node.Leader:
		p.suspectsDisk = false
		return true
	case s.UnsyncedSeq == 0 || s.UnsyncedSeq > p.probe:
		p.doubt, p.hasStalledAsLeader, p.suspectsDisk, p.probe = noDoubt, false, false, 0
	}
	return false
}

// begin lets the probation begin now. It lasts twice as long as the member has stayed well between
// two doubts. So it at least doubles at a relapse, and a fault that returns at regular intervals
// reaches the leadership only twice.
func (p *probation) begin(now int64, d doubt) {
	calm, lengthMax := now-p.doubtedAt, probationTimeoutsMax*p.electionTicks
	if p.length == 0 || calm >= lengthMax && !p.isActive() {
		p.length = probationTimeouts * p.electionTicks
	} else {
		p.length = min(max(p.length, 2*calm), lengthMax)
	}
	p.doubt, p.doubtedAt = d, now
	p.suspectsDisk, p.probe = p.doubtsDisk() || d == diskStall, 0
}
