package node

import (
	"cmp"
	"slices"
)

// A RollCall is a membership change for which the leader first checks that the remaining voters are
// working right now.
//
// A leader notices the loss of a voter late, especially while it pauses its heartbeats, and it
// notices a hanging disk only when there is something to write. If it removes another voter in the
// meantime, the group loses its majority and cannot undo the change. The first Step with a RollCall
// therefore appends an empty entry, and only the voters that store this entry count towards the
// majority of the new configuration. While replies are missing, the node rejects the event with
// [ErrNoContact]: pass the same event again after later steps.
//
// The node also rejects a change that takes away the leader's vote while the other voters cannot
// reach each other, or the vote of the last voter whose state machine works. In all other cases, it
// replies as it would to Change alone.
type RollCall struct {
	// Change is an [*AddMember], a [*Demote] or a [*RemoveMember].
	Change Event
	// Stopping, instead of Change, makes the roll call a dry run: would the group work if this
	// member stopped? The configuration would not change, so the stopped member still counts
	// towards the size of the majority. The node always rejects a dry run, eventually with
	// [ErrNotNeeded], [ErrNeededToStore], [ErrNeededToApply] or [ErrNeededToElect].
	Stopping ID
	// FullDisks lists the members that have no disk space for commands, and Distant lists the
	// members whose round trip is too long for an election. Both kinds may still store the empty
	// entry, but the change must not make the group depend on them in place of a healthy voter. Set
	// both fields before each Step.
	FullDisks, Distant []ID
	// EndsGroup marks a step in the deletion of the group, which needs no further commands. A
	// majority that stores the entry is then enough.
	EndsGroup bool

	// The node sets the remaining fields. term and index identify the empty entry.
	term  Term
	index Index
	// since is the start of the wait, and until the time at which the replies are overdue.
	since, until uint64
	// stored is the sum of the peers' match indexes, each capped at index. It changes while a peer
	// is catching up.
	stored Index
}

func (*RollCall) isEvent() {}

// callRoll appends the empty entry of a roll call, unless this leader has already appended it.
func (n *Node) callRoll(e *RollCall) {
	if e.term != n.hardState.Term {
		n.endPause() // with regular heartbeats, a lost voter is noticed within an election timeout
		n.appendOwn(append(n.scratch[:0], Entry{Kind: EntryEmpty}))
		e.term, e.index, e.since = n.hardState.Term, n.last(), n.clock
	}
	stored := Index(0)
	for _, p := range n.leaderState.peers {
		stored += min(p.match, e.index)
	}
	// Extend the deadline while the leader's own disk has not stored the entry either, and while a
	// peer is catching up.
	if n.disk.durable < e.index || stored != e.stored {
		e.until, e.stored = n.clock+e.patience()*uint64(n.cfg.ElectionTicks), stored
	}
}

// checkStop returns the result of a dry run, which checks whether the group would work without
// call.Stopping. It returns ErrNoContact while replies are missing, and never nil.
func (n *Node) checkStop(call *RollCall) error {
	if !n.members.voters.contains(call.Stopping) {
		return ErrNotNeeded
	}
	rest := remainderAfterStop(n.members.voters, call.Stopping)
	return cmp.Or(n.checkRemainder(rest, call.Stopping, call), ErrNotNeeded)
}

// hasAnswered reports whether a voter counts towards the majority of a new configuration. call may
// be nil.
func (n *Node) hasAnswered(id ID, call *RollCall) bool {
	if id == n.id {
		return call == nil || n.disk.durable >= call.index
	}
	return n.isResponsive(id) && (call == nil || n.leaderState.progress(id).match >= call.index)
}

// mayAnswer reports whether it is worth waiting for a voter that has not answered.
func (n *Node) mayAnswer(id ID, call *RollCall) bool {
	return n.isRunning(id) && (call == nil || n.clock < call.until)
}

// progressTimeouts is how long a roll call waits for a voter's disk or state machine to make
// progress, in election timeouts. With the defaults, the wait is shorter than the request timeout.
// A voter that needs longer would probably miss that timeout, too.
const progressTimeouts = 8

// dryRunTimeouts replaces progressTimeouts in a dry run, whose result is only a warning. With the
// defaults, a stalled leader hands over within this time, so the result comes from the member that
// will remain the leader.
const dryRunTimeouts = 3

// patience returns the wait for progress, in election timeouts.
func (e *RollCall) patience() uint64 {
	if e.Stopping != None {
		return dryRunTimeouts
	}
	return progressTimeouts
}

// isLost reports whether a voter has been silent for as long as a roll call would wait.
func (n *Node) isLost(id ID) bool {
	return !n.isRunning(id) &&
		n.silentTicks(n.leaderState.progress(id)) >= progressTimeouts*uint64(n.cfg.ElectionTicks)
}

// checkImpaired returns an error if the voters that remain without member id would need an impaired
// voter for their majority. A voter is impaired if its disk is full, or if it is distant: its round
// trip is too long for an election. A member with a full disk may always leave, even if the group
// then needs a distant voter, because that group still accepts commands.
func (n *Node) checkImpaired(rest remainder, id ID, call *RollCall) error {
	if !n.members.voters.contains(id) || slices.Contains(call.FullDisks, id) {
		return nil // no command depends on that member
	}
	all := slices.Concat(call.FullDisks, call.Distant)
	return cmp.Or(n.checkMajorityWithout(call.FullDisks, ErrNeededToStore, rest, id, call),
		n.checkMajorityWithout(call.Distant, ErrNeededToElect, rest, id, call),
		n.checkMajorityWithout(all, ErrNeededToElect, rest, id, call))
}

// hasMajorityWithout reports whether a majority of the current voters is running and not impaired.
func (n *Node) hasMajorityWithout(impaired []ID) bool {
	return n.members.voters.hasMajority(func(id ID) bool {
		return n.isRunning(id) && !slices.Contains(impaired, id)
	})
}

// checkMajorityWithout returns an error if the remaining voters, rest, have no majority without the
// impaired voters. It allows the change if the current voters have no such majority either, because
// that group may need any change for its repair. A short silence of a voter does not prove either
// case, so the result is ErrNoContact until the replies have arrived or are overdue.
func (n *Node) checkMajorityWithout(
	impaired []ID, need error, rest remainder, id ID, call *RollCall,
) error {
	isUnimpaired := func(id ID) bool { return !slices.Contains(impaired, id) }
	isHealthy := func(id ID) bool { return isUnimpaired(id) && n.hasAnswered(id, call) }
	mayBeHealthy := func(id ID) bool {
		return isHealthy(id) || isUnimpaired(id) && n.clock < call.until && !n.isLost(id)
	}
	before := n.members.voters
	switch {
	case !isUnimpaired(id), rest.hasMajority(isHealthy), !before.hasMajority(mayBeHealthy):
		return nil
	case rest.hasMajority(mayBeHealthy), !before.hasMajority(isHealthy):
		n.endPause() // heartbeat replies keep the lists of impaired voters current
		return ErrNoContact
	}
	return needed(need, id, "the quorum would need a voter with a full disk or late replies: "+
		"make space on the disks or speed up the links of %v, remove those members first, or "+
		"force the change", impaired)
}

// checkMachines checks that a follower that is about to lose its vote is not the last voter that
// applies commands. Being the leader does not prove that this member applies them: if its state
// machine has only just begun to hang, it has not transferred the leadership yet.
func (n *Node) checkMachines(rest remainder, id ID, call *RollCall) error {
	remains := func(p *progress) bool {
		return rest.contains(p.id) && !p.fitness.neverLeads() && n.hasAnswered(p.id, call) &&
			n.isApplying(p, call)
	}
	leaving := n.leaderState.progress(id)
	if n.machine.applied+1 >= call.index || slices.ContainsFunc(n.leaderState.peers, remains) ||
		!n.members.voters.contains(id) || n.hasNoReports(leaving) || n.isLost(id) {
		return nil
	}
	return n.awaitMachines(id, leaving.applied, call)
}

// awaitMachines delays, and eventually rejects, the removal of a member whose state machine is
// ahead of the remaining voters. If the leaving member's state machine is stalled too, it is
// unknown which state machine will recover first, so the wait restarts.
func (n *Node) awaitMachines(id ID, applied Index, call *RollCall) error {
	if applied < call.index && n.hasWaited(call, call.patience()) {
		call.since = n.clock
	}
	return n.rejectAfter(call, call.patience(), ErrNeededToApply, id,
		"the machines of the remaining voters are stalled: restart their processes")
}

func (n *Node) hasWaited(call *RollCall, timeouts uint64) bool {
	return n.clock >= call.since+timeouts*uint64(n.cfg.ElectionTicks)
}

// rejectAfter returns ErrNoContact until the roll call has waited for the given number of election
// timeouts, and then rejects the change.
func (n *Node) rejectAfter(
	call *RollCall, timeouts uint64, need error, id ID, objection string,
) error {
	if n.hasWaited(call, timeouts) {
		return needed(need, id, "%s first, or force the change", objection)
	}
	n.endPause() // heartbeat replies report the fitness and the applied index
	return ErrNoContact
}

// checkSuccessors checks that the voters that remain without this leader can elect a working
// leader. The roll call shows only that they store this leader's entries. One of them must also
// reach a majority, and have a state machine that does not hang.
func (n *Node) checkSuccessors(rest remainder, call *RollCall) error {
	hasMachine := false
	next := n.bestVoter(0, func(*progress) bool { return true })
	for _, p := range n.leaderState.peers {
		if !rest.contains(p.id) || !n.hasAnswered(p.id, call) || !n.isApplying(p, call) {
			continue
		}
		if p.fitness.neverLeads() && !next.fitness.neverLeads() {
			continue // the next leader would not transfer the leadership to p
		}
		if n.reachesMajority(p, rest, call) {
			return nil
		}
		hasMachine = true
	}
	if !hasMachine {
		return n.awaitMachines(n.id, n.machine.applied, call)
	}
	return n.rejectAfter(call, redialTimeouts, ErrNeededToElect, n.id,
		"the remaining voters do not reach each other in time: repair the network")
}

// isApplying reports whether a peer's state machine has applied the roll call's entry, or is making
// progress. Reports from the first election timeout do not count as progress, because they may show
// work from before the roll call.
func (n *Node) isApplying(p *progress, call *RollCall) bool {
	return n.hasNoReports(p) || p.applied >= call.index ||
		p.appliedAt > call.since+uint64(n.cfg.ElectionTicks)
}

// hasNoReports reports whether a peer will never report its progress, because its driver or this
// member's driver reports no fitness.
func (n *Node) hasNoReports(p *progress) bool {
	return n.reportedFitness.Condition == 0 || p.hasFitness && p.fitness.Condition == 0
}

// redialTimeouts is the wait for a connection between two followers, in election timeouts.
const redialTimeouts = 2

// reachesMajority reports whether a peer is connected to a majority that stores commands.
func (n *Node) reachesMajority(p *progress, rest remainder, call *RollCall) bool {
	isPrompt := func(p *progress) bool {
		return !p.roundTrips.mayBeLong(n.clock, n.roundTripTicksMax())
	}
	return rest.hasMajority(func(id ID) bool {
		other := n.leaderState.progress(id)
		lacksRoom := slices.Contains(call.FullDisks, id) && n.hasMajorityWithout(call.FullDisks)
		return n.hasAnswered(id, call) && !lacksRoom &&
			(other == p || n.areConnected(p, other) && isPrompt(p) && isPrompt(other))
	})
}
