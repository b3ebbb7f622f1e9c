package dispatch

import (
	"cmp"
	"slices"

	"example.com/raftactor/internal/engine/health/membership"
	"example.com/raftactor/internal/engine/reject"
	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/internal/engine/shared/core"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// waitingRequests are admitted requests that wait for the machine's start, for a leader, or for
// the leader's next batch. Owned by the raft actor.
//
// An actor's request waits for a leader until its own timeout, and is sent again if a leader
// returns it without an effect. A client's request, and a direct one, wait only for an election
// timeout, because their sender asks another member then.
type waitingRequests struct {
	*core.Member
	membership *membership.Tracker

	// held are the requests that were not sent, in the order of their arrival.
	held []*request.Request
	// spare is an empty list that takes the place of held while those are dispatched.
	spare []*request.Request
	// returned are the actors' commands that were sent, and had no effect. Later ones wait.
	returned []request.Returned
	// returnedAt is the time of the last one, in ticks.
	returnedAt int64
	// tickets counts the actors' commands that were sent.
	tickets uint32
	// lastSent is the last of those, or nil.
	lastSent *request.Request
	// leaderWaitEnd is the time, in ticks, from which on only actors' requests wait: an election timeout
	// after the member last reached a leader.
	leaderWaitEnd int64
	// changedAt is the time of the last change of the leader, and newLeaderUntil the time from which on
	// the leader no longer counts as new.
	changedAt, newLeaderUntil int64
	// seen is the state in which the requests were last examined.
	seen waitState
}

// returnTicksMax limits the time for which returned requests wait for later ones to return, too.
// Those may be lost.
const returnTicksMax = 3

// A waitState has everything whose change may end the wait of a request.
type waitState struct {
	clock        int64
	term         node.Term
	commit       node.Index
	leader       node.ID // None if it cannot be reached
	isStarted    bool
	isCollecting bool
}

func (w *waitingRequests) isEmpty() bool { return len(w.held)+len(w.returned) == 0 }

// holdOrReject keeps an actor's request whose rejection is transient, and rejects any other.
// A removed member gets no leader.
func (w *waitingRequests) holdOrReject(c *request.Request, rejected *raftpb.Rejected) {
	// A new leader needs a moment to learn of its members and their versions.
	isLasting := rejected.Code == raftpb.Code_CHANGE_IN_PROGRESS && w.Clock >= w.newLeaderUntil &&
		!w.isVersionDue(c)
	if !c.WaitsForLeader || !reject.IsTransient(rejected) || isLasting ||
		w.membership.IsRemoved() {
		c.Reject(w.System, rejected)
		return
	}
	if w.isAtFormerLeader(c) { // the present one may accept it at once
		w.seen = waitState{}
	}
	c.Submitted, c.ForwardedTo = false, node.None
	if c.IsOrdered() {
		w.returned = append(w.returned, request.Returned{Request: c, Rejected: rejected})
		w.returnedAt = w.Clock
	} else {
		w.held = append(w.held, c)
	}
}

func (w *waitingRequests) isAtFormerLeader(c *request.Request) bool {
	return c.ForwardedTo != node.None && c.ForwardedTo != w.Node.Leader() && !c.Answered.Load()
}

// awaitsFormerLeader reports whether the last command of an actor may still return from a leader
// that has just been replaced. A later command would overtake it, and so make it fail.
func (w *waitingRequests) awaitsFormerLeader() bool {
	return w.Clock-w.changedAt <= returnTicksMax && w.lastSent != nil &&
		w.isAtFormerLeader(w.lastSent)
}

// isVersionDue reports whether a command needs a version that all voters have. The leader raises
// that of the group as soon as no other change is in progress.
func (w *waitingRequests) isVersionDue(c *request.Request) bool {
	return c.Version > 0 && c.Version <= w.Node.ReachedVersion()
}

// requeue puts the returned requests before the held ones. It rejects those that a later request
// has overtaken, because an actor's commands are applied in the order in which it has sent them.
func (w *waitingRequests) requeue() {
	if len(w.returned) == 0 {
		return
	}
	slices.SortFunc(w.returned, func(a, b request.Returned) int { // the newest first
		return cmp.Compare(w.tickets-a.Request.Ticket, w.tickets-b.Request.Ticket)
	})
	var again []*request.Request
	for _, r := range w.returned {
		if r.Request.Ticket == w.tickets {
			again = append(again, r.Request)
			w.tickets--
		} else {
			r.Request.Reject(w.System, r.Rejected)
		}
	}
	slices.Reverse(again)
	w.held, w.returned = append(again, w.held...), nil
}

// expire rejects the requests that have timed out, with the cause of their wait.
func (w *waitingRequests) expire(cause func() string) {
	timeOut := func(c *request.Request, cause string) {
		c.Reject(w.System,
			reject.New(raftpb.Code_DEADLINE, raftpb.Outcome_NOT_APPLIED, "timed out: %s", cause))
	}
	for _, r := range w.returned {
		if r.Request.Deadline <= w.Clock {
			timeOut(r.Request, r.Rejected.Detail)
		}
	}
	for _, c := range w.held {
		if c.Deadline <= w.Clock {
			timeOut(c, cause())
		}
	}
}

// tick extends the times for which requests wait.
func (w *waitingRequests) tick(reachesLeader bool) {
	if reachesLeader {
		w.leaderWaitEnd = w.Clock + w.ElectionTicks()
	}
	if w.Node.Configuration().Group == 0 { // the founding lasts
		w.onLeaderChanged()
	}
}

// assignTicket gives an actor's command its ticket.
func (w *waitingRequests) assignTicket(c *request.Request) {
	if c.IsOrdered() {
		w.tickets++
		c.Ticket, w.lastSent = w.tickets, c
	}
}

// hold keeps requests that were not sent.
func (w *waitingRequests) hold(requests ...*request.Request) {
	w.held = append(w.held, requests...)
}

// onLeaderChanged lets the leader count as new for an election timeout.
func (w *waitingRequests) onLeaderChanged() {
	w.changedAt, w.newLeaderUntil = w.Clock, w.Clock+w.ElectionTicks()
}
