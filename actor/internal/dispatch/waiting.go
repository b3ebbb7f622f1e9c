package dispatch

import (
	"cmp"
	"slices"

	"example.com/raftactor/actor/internal/belonging"
	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// waitingRequests holds the admitted requests that wait for the state machine's start, for a
// leader, or for the leader's next batch. The raft actor owns it.
//
// An application's actor has no other member to ask. Its request (WaitsForLeader) therefore waits
// for a leader until it times out, and is retried if a leader declines it without effect. A client,
// or a sender that sets Direct, can ask a different member, so its request waits for only one
// election timeout.
type waitingRequests struct {
	*core.Member
	belonging *belonging.Tracker

	// held lists the requests that wait to be executed or forwarded, in order of arrival.
	held []*request.Request
	// heldInBursts counts the commands in held beyond the first one of each burst.
	heldInBursts int
	// spare is an empty slice that replaces held while the held requests are dispatched, to avoid
	// an allocation.
	spare []*request.Request
	// returned lists the commands from actors that a leader has declined without effect. Later
	// commands from actors wait until the list is empty, to keep their order.
	returned []request.Returned
	// returnedAt is the tick at which the latest command was added to returned.
	returnedAt int64
	// tickets is the Request.Ticket that was assigned last. The member numbers the commands of the
	// application's actors as it sends them to a leader, so that requeue can keep their order.
	tickets uint32
	// lastSent is the command that assignTicket has numbered last, or nil.
	lastSent *request.Request
	// leaderWaitEnd is the tick at which the requests of clients stop waiting for a leader: one
	// election timeout after the member last reached a leader.
	leaderWaitEnd int64
	// changedAt is the tick of the last leader change.
	changedAt int64
	// newLeaderUntil is the tick until which the leader counts as new. A new leader's
	// CHANGE_IN_PROGRESS rejections are retried.
	newLeaderUntil int64
	// seen is the waitState at the last attempt to dispatch the waiting requests. dispatchWaiting
	// tries again only when the state differs, so clearing seen forces a new attempt.
	seen waitState
}

// returnTicksMax limits how long a member waits for a leader to return forwarded commands, so that
// it can resend them in order. The wait needs a limit because the commands may be lost.
const returnTicksMax = 3

// A waitState contains every value whose change may let a waiting request continue.
type waitState struct {
	clock        int64
	term         node.Term
	commit       node.Index
	leader       node.ID // None if no leader is reachable
	isStarted    bool
	isCollecting bool
}

func (w *waitingRequests) isEmpty() bool { return len(w.held)+len(w.returned) == 0 }

// holdOrReject keeps a request for a retry if it is from an actor (WaitsForLeader) and the
// rejection is transient. Otherwise it rejects the request. A removed member keeps no requests,
// because it will not hear from a leader again.
func (w *waitingRequests) holdOrReject(c *request.Request, rejected *raftpb.Rejected) {
	// CHANGE_IN_PROGRESS can last long, so it is usually not retried. It ends soon in two cases: a
	// new leader is still learning about its members and their versions, or the leader is about to
	// raise the group's version.
	isLasting := rejected.Code == raftpb.Code_CHANGE_IN_PROGRESS && w.Clock >= w.newLeaderUntil &&
		!w.isVersionDue(c)
	if !c.WaitsForLeader || !reject.IsTransient(rejected) || isLasting ||
		w.belonging.IsRemoved() {
		c.Reject(w.System, rejected)
		return
	}
	if w.isAtFormerLeader(c) { // retry at once, because the new leader may accept the request
		w.seen = waitState{}
	}
	c.Submitted, c.ForwardedTo = false, node.None
	if c.IsActorCommand() {
		w.returned = append(w.returned, request.Returned{Request: c, Rejected: rejected})
		w.returnedAt = w.Clock
	} else {
		w.held = append(w.held, c)
	}
}

func (w *waitingRequests) isAtFormerLeader(c *request.Request) bool {
	return c.ForwardedTo != node.None && c.ForwardedTo != w.Node.Leader() && !c.Answered.Load()
}

// awaitsFormerLeader reports whether actors' commands have to wait after a leader change. Suppose
// that command A went to the former leader, which is about to return it. If command B went to the
// new leader now, A could not be retried in order, and would fail. So B waits for the reply to A,
// for at most returnTicksMax ticks.
func (w *waitingRequests) awaitsFormerLeader() bool {
	return w.Clock-w.changedAt <= returnTicksMax && w.lastSent != nil &&
		w.isAtFormerLeader(w.lastSent)
}

// isVersionDue reports whether a command needs a version that all voters already support. The
// leader raises the group's version as soon as no other configuration change is in progress.
func (w *waitingRequests) isVersionDue(c *request.Request) bool {
	return c.Version > 0 && c.Version <= w.Node.ReachedVersion()
}

// requeue moves the returned commands to the front of held, for a retry. It rejects a returned
// command that a later command has overtaken, because an actor's commands must be applied in the
// order in which they were sent.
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

// expire rejects the waiting requests that have timed out. Each rejection names what the request
// was waiting for.
func (w *waitingRequests) expire(cause func() string) {
	expire := func(c *request.Request, cause string) {
		timeOut(w.Member, c,
			reject.New(raftpb.Code_DEADLINE, raftpb.Outcome_NOT_APPLIED, "timed out: %s", cause))
	}
	for _, r := range w.returned {
		if r.Request.Deadline <= w.Clock {
			expire(r.Request, r.Rejected.Detail)
		}
	}
	for _, c := range w.held {
		if c.Deadline <= w.Clock {
			expire(c, cause())
		}
	}
}

// tick advances leaderWaitEnd while the member reaches a leader.
func (w *waitingRequests) tick(reachesLeader bool) {
	if reachesLeader {
		w.leaderWaitEnd = w.Clock + w.ElectionTicks()
	}
	if w.Node.Configuration().Group == 0 { // the leader counts as new until bootstrap completes
		w.onLeaderChanged()
	}
}

// assignTicket gives an actor's command the next sequence number, by which requeue detects
// overtaken commands.
func (w *waitingRequests) assignTicket(c *request.Request) {
	if c.IsActorCommand() {
		w.tickets++
		c.Ticket, w.lastSent = w.tickets, c
	}
}

// hold keeps requests until dispatchWaiting dispatches them again.
func (w *waitingRequests) hold(requests ...*request.Request) {
	w.held = append(w.held, requests...)
}

// onLeaderChanged records a leader change. The leader counts as new for one election timeout.
func (w *waitingRequests) onLeaderChanged() {
	w.changedAt, w.newLeaderUntil = w.Clock, w.Clock+w.ElectionTicks()
}
