package dispatch

import (
	"cmp"
	"fmt"
	"slices"

	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// forward sends a request to the leader. It rejects the request if no other member is known to
// lead, or if the request must not be forwarded.
func (d *Dispatcher) forward(c *request.Request) {
	leader := d.member.Node.Leader()
	if c.NoForward || leader == 0 || leader == d.member.Config.ID {
		c.Reject(d.member.System, d.rejecter.notLeader())
		return
	}
	c.Submitted, c.ForwardedTo = true, leader
	d.admitted.recordAccepted(c)
	f := c.Forward(d.member.System, d.member.Mailbox)
	e := d.outbox.Envelope(leader)
	e.Forwards = append(e.Forwards, f)
}

// dispatch executes a request, forwards it to the leader, or holds it until that is possible.
func (d *Dispatcher) dispatch(c *request.Request) {
	exclusion := d.belonging.Exclusion()
	if exclusion.GetKind() == raftpb.Problem_SUPERSEDED {
		c.Reject(d.member.System,
			reject.New(raftpb.Code_NOT_LEADER, raftpb.Outcome_NOT_APPLIED, "%s", exclusion.Detail))
		return
	}
	if exclusion.GetKind() == raftpb.Problem_GROUP_CONFLICT &&
		c.Class() != request.Administration {
		c.Reject(d.member.System, notReadable("%s", exclusion.Detail))
		return
	}
	if !c.IsWrite() && d.member.IsOutvoted.Load() {
		c.Reject(d.member.System, reject.Outvoted(raftpb.Outcome_NOT_APPLIED))
		return
	}
	// A fenced command must not take effect after any entry of a later leader. So only the leader
	// of c.Term may append it. Raft then applies it before those entries, or never (§3.6).
	if c.IsFenced && (d.member.Node.Role() != node.Leader || d.member.Node.Term() != c.Term) {
		c.Reject(d.member.System, reject.New(raftpb.Code_FENCED, raftpb.Outcome_NOT_APPLIED,
			"member %d does not lead in term %d", d.member.Config.ID, c.Term))
		return
	}
	if c.Burst() != nil {
		d.dispatchBurst(c)
		return
	}
	if rejected := d.checkCommand(c); rejected != nil {
		c.Reject(d.member.System, rejected)
		return
	}
	if d.mustWait(c) {
		d.waiting.hold(c)
		return
	}
	if rejected := d.localReads.check(c); rejected != nil {
		c.Reject(d.member.System, rejected)
		return
	}
	d.waiting.assignTicket(c)
	switch {
	case c.Version > 0 && d.member.Node.Leader() != 0 && !d.allowVersion(c.Version):
		d.waiting.holdOrReject(c, d.versionRejection(c))
	case c.IsForLeader() && d.member.Node.Role() != node.Leader:
		d.forward(c)
	case c.Kind == request.Propose && d.member.IsOutvoted.Load():
		d.waiting.holdOrReject(c, outvotedLeader)
	case d.handover.mustDelay(c):
		d.handover.hold(c)
	case d.pages.isPageRequest(c):
		d.pages.serve(c)
	case c.Kind == request.Change:
		d.recordAddressBefore(c)
		d.executor.execute(c)
	default:
		d.executor.execute(c)
	}
}

// mustWait reports whether a request has to wait for the state machine's start, for a leader, for
// the group's ID, for the next batch, or for earlier requests.
func (d *Dispatcher) mustWait(c *request.Request) bool {
	switch needsLeader := c.Class() != request.Administration && !c.AllowStale || c.IsForLeader(); {
	case (c.Kind == request.Propose || c.AllowStale) && d.member.Machine == nil,
		c.Kind == request.Propose && d.isCollecting:
		return true
	case needsLeader && !d.addresses.ReachesLeader():
		return d.member.Clock < d.waiting.leaderWaitEnd ||
			c.WaitsForLeader && !d.belonging.IsRemoved()
	case needsLeader && !c.IsWrite():
		return d.catchUp.AwaitsGroupID()
	default:
		return c.IsActorCommand() && (len(d.waiting.returned) > 0 || d.waiting.awaitsFormerLeader())
	}
}

// dispatchWaiting dispatches the waiting requests again, if the waitState has changed since the
// last attempt.
func (d *Dispatcher) dispatchWaiting() {
	w := &d.waiting
	if w.isEmpty() || d.member.IsStopped() {
		w.seen = waitState{}
		return
	}
	status := d.member.Node.Status()
	state := waitState{
		clock: d.member.Clock, term: status.Term, commit: status.Commit,
		isStarted: d.member.Machine != nil, isCollecting: d.isCollecting,
	}
	if d.addresses.ReachesLeader() {
		state.leader = status.Leader
	}
	if state == w.seen {
		return
	}
	w.seen = state
	mayReturn := func(c *request.Request) bool {
		return c.IsActorCommand() && c.ForwardedTo == state.leader && !c.Answered.Load()
	}
	isLate := d.member.Clock-w.returnedAt >= returnTicksMax
	if state.leader != node.None && !w.awaitsFormerLeader() &&
		(isLate || !slices.ContainsFunc(d.admitted.open, mayReturn)) {
		w.requeue()
	}
	held := w.held
	w.held, w.spare, w.heldInBursts = w.spare, nil, 0
	for _, c := range held {
		if !c.Answered.Load() {
			d.dispatch(c)
		}
	}
	clear(held)
	w.spare = held[:0]
}

// waitCause returns the reason why requests wait.
func (d *Dispatcher) waitCause() string {
	switch {
	case d.member.Machine == nil:
		return "newMachine has not returned"
	case d.member.Node.Leader() == node.None:
		return d.rejecter.notLeader().Detail
	case d.isCollecting:
		return "earlier commands are not committed yet"
	case len(d.waiting.returned) > 0:
		return d.waiting.returned[0].Rejected.Detail
	case d.catchUp.AwaitsGroupID():
		return cmp.Or(d.belonging.DescribeMissingFounders(), "this member has no group ID yet")
	default:
		return fmt.Sprintf("member %d leads, and has not accepted the request",
			d.member.Node.Leader())
	}
}

// outvotedLeader rejects commands at a leader whose state machine has diverged from the majority.
// That leader is about to transfer its leadership.
var outvotedLeader = reject.ForNow(raftpb.Code_TRANSFERRING, raftpb.Outcome_NOT_APPLIED,
	"the leader has another state than a majority of the voters, and takes no commands")
