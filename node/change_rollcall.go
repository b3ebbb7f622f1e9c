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
// steps. A leader also keeps its own vote if the other voters do not reach each other, or if all
// their machines hang while its own does not. Any other reply is as for Change alone.
type RollCall struct {
	// Change is an [*AddMember], a [*Demote] or a [*RemoveMember].
	Change Event
	// FullDisks are the members without room for commands, and Distant those whose round trip is
	// too long for an election. Both may still store the empty entry, but the change must not make
	// the group depend on them in place of a sound voter. Set them before each Step.
	FullDisks, Distant []ID

	// The node sets the rest. term and index are those of the entry.
	term  Term
	index Index
	// since is the time of the entry, and until the time at which the replies are overdue.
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
		e.until, e.stored = n.clock+progressTimeouts*uint64(n.cfg.ElectionTicks), stored
	}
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

// checkImpaired checks that a configuration without the vote of member id needs no impaired voter.
// If it must need one, a distant voter is the lesser evil: the group still takes commands.
func (n *Node) checkImpaired(c Configuration, id ID, call *RollCall) error {
	switch {
	case !n.members.voters.contains(id) || !n.isRunning(id) || slices.Contains(call.FullDisks, id):
		return nil // no command depends on that member
	case slices.Contains(call.Distant, id):
		return n.checkMajorityWithout(call.FullDisks, c, id, call)
	}
	return cmp.Or(n.checkMajorityWithout(call.FullDisks, c, id, call),
		n.checkMajorityWithout(call.Distant, c, id, call),
		n.checkMajorityWithout(slices.Concat(call.FullDisks, call.Distant), c, id, call))
}

// hasMajorityWithout reports whether the present voters have a running majority without some.
func (n *Node) hasMajorityWithout(impaired []ID) bool {
	return n.members.voters.hasMajority(func(id ID) bool {
		return n.isRunning(id) && !slices.Contains(impaired, id)
	})
}

// checkMajorityWithout checks that c can do without the impaired voters, if the group can now.
// Otherwise an operator may need any change to repair it.
func (n *Node) checkMajorityWithout(impaired []ID, c Configuration, id ID, call *RollCall) error {
	if !n.hasMajorityWithout(impaired) {
		return nil
	}
	answered, awaited := 0, 0
	for _, m := range c.Members {
		switch {
		case m.Suffrage != Voter || slices.Contains(impaired, m.ID):
		case n.hasAnswered(m.ID, call):
			answered++
		case n.mayAnswer(m.ID, call):
			awaited++
		}
	}
	switch {
	case answered > c.VoterCount()/2:
		return nil
	case answered+awaited > c.VoterCount()/2:
		return ErrNoContact
	case !n.hasAnswered(id, call) && n.mayAnswer(id, call):
		return ErrNoContact
	case !n.hasAnswered(id, call):
		return nil // the member that leaves stores no entries, so it is no loss
	}
	return membershipError(id, "the majority would need a voter with a full disk or late replies: "+
		"make room on the disks or speed up the links of %v, remove those members first, or force "+
		"the change", impaired)
}

// checkSuccessors checks a configuration without the vote of this leader. The roll call shows only
// that the remaining voters store the entries of this one. One of them must also reach a majority,
// and have a machine that does not hang. A machine that is only behind shows progress during the
// roll call, and a leader that is stalled itself is no loss.
func (n *Node) checkSuccessors(c Configuration, call *RollCall) error {
	objection := "the machines of the remaining voters are stalled: restart their processes"
	patience := uint64(progressTimeouts)
	for _, p := range n.leaderState.peers {
		isAsGood := p.fitness.Condition != ConditionStalled || p.appliedAt > call.since ||
			n.fitness().Condition == ConditionStalled
		if !c.IsVoter(p.id) || !n.hasAnswered(p.id, call) || !isAsGood {
			continue
		}
		if n.reachesMajority(p, c, call) {
			return nil
		}
		objection = "the remaining voters do not reach each other in time: repair the network"
		patience = redialTimeouts
	}
	if n.clock < call.since+patience*uint64(n.cfg.ElectionTicks) {
		n.endPause() // the replies to heartbeats have the fitness and the progress of the machines
		return ErrNoContact
	}
	return membershipError(n.id, "%s first, or force the change", objection)
}

// redialTimeouts is the wait for a connection between two followers, in election timeouts.
const redialTimeouts = 2

// reachesMajority reports whether a peer is connected to a majority of c that stores commands.
func (n *Node) reachesMajority(p *progress, c Configuration, call *RollCall) bool {
	isPrompt := func(p *progress) bool {
		return !p.roundTrips.mayBeLong(n.clock, n.roundTripTicksMax())
	}
	return newVoters(c).hasMajority(func(id ID) bool {
		other := n.leaderState.progress(id)
		lacksRoom := slices.Contains(call.FullDisks, id) && n.hasMajorityWithout(call.FullDisks)
		return n.hasAnswered(id, call) && !lacksRoom &&
			(other == p || n.areConnected(p, other) && isPrompt(p) && isPrompt(other))
	})
}
