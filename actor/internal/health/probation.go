package health

import "example.com/raftactor/node"

const (
	// probationTimeouts is how long a member counts as unfit to lead after its first fault, in
	// election timeouts.
	probationTimeouts = 10
	// probationTimeoutsMax limits how long a member counts as unfit after repeated faults, in
	// election timeouts. After this much time without a fault, the backoff is reset.
	probationTimeoutsMax = 640
)

// A fault is an incident after which the member should not lead for a while. See [probation].
type fault int

const (
	noFault fault = iota
	// stall means that the state machine was stalled, or the disk was full.
	stall
	// diskStall means that a write was stalled. The disk must complete a test write before the
	// member is fit to lead again.
	diskStall
	// freeze means that the process was suspended for at least an election timeout.
	freeze
	// outage means that the member was cut off while its group kept working. See [leaderContact].
	outage
)

// cause describes the fault for Status.UnfitReason.
func (f fault) cause() string {
	switch f {
	case freeze:
		return "its process was frozen a short time ago"
	case outage:
		return "it was cut off from its group a short time ago"
	}
	return "it was stalled a short time ago"
}

// A probation is a backoff period after a fault, during which the member counts as unfit to lead. A
// member with recurring stalls, freezes or outages looks healthy in between. Without the backoff,
// the member would regain the leadership again and again, and each fault would interrupt the
// group's writes. Times are in ticks.
type probation struct {
	// electionTicks is the election timeout.
	electionTicks int64
	// fault is the most recent fault, or noFault once the probation is over.
	fault fault
	// faultAt is the tick of the most recent fault.
	faultAt int64
	// length is the duration of the probation, counted from faultAt.
	length int64
	// hasStalledAsLeader is true if the member was the leader during a stall of this probation, and
	// so has held up the whole group.
	hasStalledAsLeader bool
	// needsDiskProbe is true from a disk stall until a test write starts. A disk that still hangs
	// looks healthy while it is idle, so a follower's probation ends only after that write.
	needsDiskProbe bool
	// probe is the sequence number of the sync that tests the disk, or zero if no test is running.
	probe uint64
}

func (p *probation) isActive() bool { return p.fault != noFault }

func (p *probation) end() int64 { return p.faultAt + p.length }

// condition returns the best condition that the probation allows the member to report.
//
// A member that has stalled as the leader must not get the leadership straight back. The usual
// ConditionReluctant would not prevent that: a successor with the priority node.NeverLeads
// transfers the leadership even to a reluctant member. The former leader therefore reports the next
// worse condition, ConditionSlow.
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
func (p *probation) doubtsDisk() bool { return p.needsDiskProbe || p.probe != 0 }

// doubtsProcess reports whether the fault also affects the members of other groups in this process,
// which share the disk and the network.
func (p *probation) doubtsProcess() bool {
	return p.doubtsDisk() || p.fault == freeze || p.fault == outage
}

// update starts, extends or ends the probation. detected is the fault that has just occurred, or
// noFault. update reports whether the caller must now test the disk with node.ProbeDisk.
func (p *probation) update(now int64, s *node.Status, detected fault) (mustProbe bool) {
	switch {
	case detected != noFault:
		p.begin(now, detected)
		p.hasStalledAsLeader = p.hasStalledAsLeader || s.Role == node.Leader && detected != freeze
	case !p.isActive() || now < p.end():
	case p.needsDiskProbe && s.Role != node.Leader:
		p.needsDiskProbe = false
		return true
	case s.UnsyncedSeq == 0 || s.UnsyncedSeq > p.probe:
		p.fault, p.hasStalledAsLeader, p.needsDiskProbe, p.probe = noFault, false, false, 0
	}
	return false
}

// begin starts or restarts the probation at the tick now.
//
// The probation should outlast the gap between recurring faults. For example, a member that stalls
// once a minute gets two minutes of probation at its second stall, so it does not lead during the
// third. In general, the length grows to twice the time between the last two faults, up to
// probationTimeoutsMax.
func (p *probation) begin(now int64, detected fault) {
	sinceFault, lengthMax := now-p.faultAt, probationTimeoutsMax*p.electionTicks
	if p.length == 0 || sinceFault >= lengthMax && !p.isActive() {
		p.length = probationTimeouts * p.electionTicks
	} else {
		p.length = min(max(p.length, 2*sinceFault), lengthMax)
	}
	p.fault, p.faultAt = detected, now
	p.needsDiskProbe, p.probe = p.doubtsDisk() || detected == diskStall, 0
}
