package node

import (
	"cmp"
	"slices"
)

// A RollCall is a membership change that needs fresh evidence.
//
// A leader notices the loss of a voter late, above all in a pause, and a hanging disk only when
// there is something to write. If it removes another voter meanwhile, the group has no majority
// left, and cannot undo the change. So the first Step with a RollCall appends an empty entry, and
// only voters that store it count for the majority of the new configuration. While replies are
// missing, the node rejects the event with [ErrNoContact]: pass the same event again after later
// steps. A leader also keeps its own vote if the other voters do not reach each other, and the
// last voter whose machine does not hang keeps its vote. Any other reply is as for Change alone.
type RollCall struct {
	// Change is an [*AddMember], a [*Demote] or a [*RemoveMember].
	Change Event
	// Stopping, instead of Change, makes the roll call a dry run: would the group work if this
	// member stopped? The configuration stays, so the member still raises the majority. The node
	// always rejects a dry run, in the end with [ErrNotNeeded], [ErrNeededToStore],
	// [ErrNeededToApply] or [ErrNeededToElect].
	Stopping ID
	// FullDisks are the members without room for commands, and Distant those whose round trip is
	// too long for an election. Both may still store the empty entry, but the change must not make
	// the group depend on them in place of a sound voter. Set them before each Step.
	FullDisks, Distant []ID
	// EndsGroup marks a step in the deletion of the group, which needs no further commands. A
	// majority that stores the entry is then enough.
	EndsGroup bool

	// The node sets the rest. term and index are those of the entry.
	term  Term
	index Index
	// since is the start of the wait, and until the time at which the replies are overdue.
	since, until uint64
	// stored is the sum of the peers' matches, as far as they are below the entry.
	stored Index
}

func (*RollCall) isEvent() {}

// callRoll appends the entry of a roll call, unless this leader has done so.
func (n *Node) callRoll(e *RollCall) {
	if e.term != n.hardState.Term {
		n.endPause() // a voter that does not reply is silent after an election timeout
		n.appendOwn(append(n.scratch[:0], Entry{Kind: EntryEmpty}))
		e.term, e.index, e.since = n.hardState.Term, n.last(), n.clock
	}
	stored := Index(0)
	for _, p := range n.leaderState.peers {
		stored += min(p.match, e.index)
	}
	// The wait begins again while this disk is as slow, and while a voter catches up.
	if n.disk.durable < e.index || stored != e.stored {
		e.until, e.stored = n.clock+e.patience()*uint64(n.cfg.ElectionTicks), stored
	}
}

// checkStop returns the result of a dry run, or ErrNoContact.
func (n *Node) checkStop(call *RollCall) error {
	if !n.members.voters.contains(call.Stopping) {
		return ErrNotNeeded
	}
	rest := remainderAfterStop(n.members.voters, call.Stopping)
	return cmp.Or(n.checkRemainder(rest, call.Stopping, call), ErrNotNeeded)
}

// hasAnswered reports whether a voter counts for a new configuration. call may be nil.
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

// progressTimeouts is the wait for the progress of a voter's disk or machine, in election timeouts.
// With the defaults, it ends before the timeout of a request, which a slower one would miss, too.
const progressTimeouts = 8

// dryRunTimeouts replaces progressTimeouts in a dry run, whose result is only a warning. With the
// defaults, a stalled leader hands over before that, so the caller sees where the leadership stays.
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

// checkImpaired checks that the voters that are left without member id need no impaired one.
// If they must need one, a distant voter is the lesser evil: the group still takes commands.
func (n *Node) checkImpaired(rest remainder, id ID, call *RollCall) error {
	if !n.members.voters.contains(id) || slices.Contains(call.FullDisks, id) {
		return nil // no command depends on that member
	}
	all := slices.Concat(call.FullDisks, call.Distant)
	return cmp.Or(n.checkMajorityWithout(call.FullDisks, ErrNeededToStore, rest, id, call),
		n.checkMajorityWithout(call.Distant, ErrNeededToElect, rest, id, call),
		n.checkMajorityWithout(all, ErrNeededToElect, rest, id, call))
}

// hasMajorityWithout reports whether the present voters have a running majority without some.
func (n *Node) hasMajorityWithout(impaired []ID) bool {
	return n.members.voters.hasMajority(func(id ID) bool {
		return n.isRunning(id) && !slices.Contains(impaired, id)
	})
}

// checkMajorityWithout checks that rest can do without the impaired voters, if the group can now.
// Otherwise an operator may need any change to repair it. A short silence does not prove that.
func (n *Node) checkMajorityWithout(
	impaired []ID, need error, rest remainder, id ID, call *RollCall,
) error {
	isUnimpaired := func(id ID) bool { return !slices.Contains(impaired, id) }
	isSound := func(id ID) bool { return isUnimpaired(id) && n.hasAnswered(id, call) }
	mayBeSound := func(id ID) bool {
		return isSound(id) || isUnimpaired(id) && n.clock < call.until && !n.isLost(id)
	}
	before := n.members.voters
	switch {
	case !isUnimpaired(id), rest.hasMajority(isSound), !before.hasMajority(mayBeSound):
		return nil
	case rest.hasMajority(mayBeSound), !before.hasMajority(isSound):
		n.endPause() // the replies to heartbeats keep the list of the impaired current
		return ErrNoContact
	}
	return needed(need, id, "the quorum would need a voter with a full disk or late replies: "+
		"make space on the disks or speed up the links of %v, remove those members first, or "+
		"force the change", impaired)
}

// checkMachines checks that a follower that loses its vote is not the last voter that applies
// commands. A leader whose machine has just begun to hang has not handed over yet.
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

// awaitMachines rejects the removal of a member whose machine has got further than those of the
// remaining voters. While all are stalled, any may be the one that recovers, so the wait goes on.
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

// rejectAfter has a roll call wait for so many election timeouts, and then rejects its change.
func (n *Node) rejectAfter(
	call *RollCall, timeouts uint64, need error, id ID, objection string,
) error {
	if n.hasWaited(call, timeouts) {
		return needed(need, id, "%s first, or force the change", objection)
	}
	n.endPause() // the replies to heartbeats have the fitness and the progress of the machines
	return ErrNoContact
}

// checkSuccessors checks the voters that are left without this leader. The roll call shows only
// that they store the entries of this one. One of them must also reach a majority,
// and have a machine that does not hang.
func (n *Node) checkSuccessors(rest remainder, call *RollCall) error {
	hasMachine := false
	next := n.bestVoter(0, func(*progress) bool { return true })
	for _, p := range n.leaderState.peers {
		if !rest.contains(p.id) || !n.hasAnswered(p.id, call) || !n.isApplying(p, call) {
			continue
		}
		if p.fitness.neverLeads() && !next.fitness.neverLeads() {
			continue // the next leader would not hand over to it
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

// isApplying reports whether a peer's machine has reached the entry of a roll call, or is on its
// way. The first reports may show progress from before the roll call, so they do not count.
func (n *Node) isApplying(p *progress, call *RollCall) bool {
	return n.hasNoReports(p) || p.applied >= call.index ||
		p.appliedAt > call.since+uint64(n.cfg.ElectionTicks)
}

// hasNoReports reports whether a peer will never report its progress, as in 0.2 and 0.3.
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
