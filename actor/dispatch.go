package raft

import (
	"errors"
	"fmt"
	"slices"

	"example.com/raftactor/node"
)

// dispatch executes a request, forwards it to the leader, or holds it until that is possible.
func (r *raftActor) dispatch(c *request) {
	if rejected := r.checkCommand(c); rejected != nil {
		c.reject(r.system, rejected)
		return
	}
	if r.mustWait(c) {
		r.waiting.held = append(r.waiting.held, c)
		return
	}
	if c.isOrdered() {
		r.waiting.tickets++
		c.ticket = r.waiting.tickets
	}
	switch {
	case c.version > 0 && c.version > r.node.Configuration().Version && r.node.Leader() != 0:
		r.holdOrReject(c, newRejectedForNow(Code_CHANGE_IN_PROGRESS, Outcome_NOT_APPLIED,
			"the command needs version %d, and the group has version %d: upgrade all members",
			c.version, r.node.Configuration().Version))
	case c.isForLeader() && r.node.Role() != node.Leader:
		r.forward(c)
	default:
		r.execute(c)
	}
}

// mustWait reports whether a request has to wait for the machine, for a leader, or for earlier
// requests.
func (r *raftActor) mustWait(c *request) bool {
	switch needsLeader := c.class() != administration && !c.allowStale || c.isForLeader(); {
	case c.kind == proposeRequest && !r.hasMachine:
		return true
	case needsLeader && !r.reachesLeader():
		return r.clock < r.waiting.until || c.isPatient && !r.removalDetector.reported
	default:
		return c.isOrdered() && len(r.waiting.returned) > 0
	}
}

// reachesLeader reports whether the member knows a leader and has a connection to it.
func (r *raftActor) reachesLeader() bool {
	leader := r.node.Leader()
	return leader != node.None && !slices.Contains(r.unreachable, leader)
}

// holdOrReject handles the rejection of an admitted request. A removed member gets no leader.
func (r *raftActor) holdOrReject(c *request, rejected *Rejected) {
	if r.removalDetector.reported {
		c.reject(r.system, rejected)
		return
	}
	r.waiting.holdOrReject(r.system, r.clock, c, rejected)
}

// dispatchWaiting dispatches the waiting requests again, if anything has changed.
func (r *raftActor) dispatchWaiting() {
	w := &r.waiting
	if w.isEmpty() || r.isStopped() {
		w.seen = waitState{}
		return
	}
	status := r.node.Status()
	state := waitState{r.clock, status.Term, status.Commit, node.None, r.hasMachine}
	if r.reachesLeader() {
		state.leader = status.Leader
	}
	if state == w.seen {
		return
	}
	w.seen = state
	mayReturn := func(c *request) bool {
		return c.isOrdered() && c.forwardedTo == state.leader && !c.answered.Load()
	}
	if state.leader != node.None && (r.clock-w.returnedAt >= returnTicksMax ||
		!slices.ContainsFunc(r.admitted.open, mayReturn)) {
		w.requeue(r.system)
	}
	held := w.held
	w.held = nil
	for _, c := range held {
		if !c.answered.Load() {
			r.dispatch(c)
		}
	}
}

// waitCause returns the reason why requests wait.
func (r *raftActor) waitCause() string {
	switch {
	case !r.hasMachine:
		return "newMachine has not returned"
	case r.node.Leader() == node.None:
		return r.notLeader().Detail
	case len(r.waiting.returned) > 0:
		return r.waiting.returned[0].rejected.Detail
	default:
		return fmt.Sprintf("member %d leads, and has not accepted the request", r.node.Leader())
	}
}

// readFailed rejects linearizable queries, or holds them until there is a leader.
func (r *raftActor) readFailed(a *node.ReadFailed) {
	requests := r.queries.takeAnswered(a.ID)
	if errors.Is(a.Err, node.ErrNotLeader) && r.clock < r.waiting.until {
		r.waiting.held = append(r.waiting.held, requests...)
		return
	}
	for _, c := range requests {
		r.holdOrReject(c, r.rejection(a.Err))
	}
}
