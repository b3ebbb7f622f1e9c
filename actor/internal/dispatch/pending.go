package dispatch

import (
	"math"
	"slices"
	"time"

	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
)

// admittedRequests tracks each request from its admission to its reply, and enforces the limits and
// timeouts. The raft actor owns it, except for the atomic counters in usage.
type admittedRequests struct {
	*core.Member

	// open lists the admitted requests. Answered requests stay in the list until the next tick, or
	// until its length reaches compactAt.
	open      []*request.Request
	compactAt int
	// deadline is a lower bound on the deadlines of the open requests, in ticks.
	deadline int64
	// leader is the member that led when expire last ran.
	leader node.ID
	// stoppedPeer is a stopped member whose replies to forwarded requests may still arrive, or
	// None. The requests fail at the tick repliesDueAt.
	stoppedPeer  node.ID
	repliesDueAt int64
	usage        [request.Classes]request.Usage
	// hasAbandoned is true if the applier still holds requests that have timed out or were
	// canceled.
	hasAbandoned bool
	// isOverloaded is true while the problem OVERLOADED is reported.
	isOverloaded bool
}

// compactMin is the smallest number of open requests at which admit calls compact. A shorter list
// is not worth scanning.
const compactMin = 1024

// pending implements [Dispatcher.Pending].
func (a *admittedRequests) pending() (requests, bytes int64) {
	p, q := &a.usage[request.Proposals], &a.usage[request.Reads]
	return max(p.Requests.Load(), q.Requests.Load()), max(p.Bytes.Load(), q.Bytes.Load())
}

// compact removes the answered requests.
func (a *admittedRequests) compact() {
	a.open = slices.DeleteFunc(a.open, func(c *request.Request) bool {
		if b := c.Burst(); b != nil && !b.IsIntact() && !c.Answered.Load() && c.DropCanceled() {
			if c.AtApplier {
				a.hasAbandoned = true
			} else {
				c.ReleaseAnswered()
			}
		}
		if !c.Answered.Load() {
			return false
		}
		if !c.AtApplier {
			c.Release() // a request that its client has canceled may still be counted
		} else if c.IsCounted() {
			a.hasAbandoned = true
		}
		return true
	})
	a.compactAt = 2 * len(a.open) // keeps the amortized cost per request constant
}

// expire rejects the requests that have timed out.
//
// A request may never get a reply if its leader was replaced or is out of reach. If a retry is
// safe, expire rejects the request early, so that the client can ask a different member.
//
// This member may itself be a replaced leader, and too slow (isStalled) to apply the commands that
// it has appended. Unless a command is fenced, expire then notifies its client, which can resend
// it. expire does not reject these commands, because their results may still come.
func (a *admittedRequests) expire(isLeaderless, isStalled bool) {
	leader := a.Node.Leader()
	isReplaced := isStalled && leader != 0 && leader != a.Config.ID
	a.deadline, a.leader = math.MaxInt64, leader
	if a.stoppedPeer != node.None && a.Clock >= a.repliesDueAt {
		if a.stoppedPeer != leader { // a peer that leads may have restarted
			a.failForwarded(a.stoppedPeer)
		}
		a.stoppedPeer = node.None
	}
	for _, c := range a.open {
		a.deadline = min(a.deadline, c.Deadline)
		switch {
		case c.Answered.Load():
		case c.Deadline <= a.Clock:
			timeOut(a.Member, c, reject.TimedOut(c.Outcome()))
		case isReplaced && c.AtApplier && c.Kind == request.Propose && !c.IsFenced:
			c.ReportStranded()
		case c.AtApplier || !c.Submitted || !c.IsIdempotent():
		case isLeaderless, c.ForwardedTo != 0 && leader != 0 && c.ForwardedTo != leader:
			c.Reject(a.System, reject.Unreachable())
		}
	}
	a.compact()
}

// ticksUntilDue returns the number of ticks until expire must run. While requests are open, that is
// at most a second, so that answered and abandoned requests are removed soon.
func (a *admittedRequests) ticksUntilDue() int64 {
	switch {
	case len(a.open) == 0:
		return math.MaxInt64
	case a.leader != a.Node.Leader(), a.stoppedPeer != node.None:
		return 1
	}
	return min(a.deadline-a.Clock, a.Ticks(time.Second))
}

// dropAbandoned drops the requests whose senders no longer exist. A sender in a different actor
// system counts as existing while its connection is open.
func (a *admittedRequests) dropAbandoned() {
	for _, c := range a.open {
		if c.Sender != nil && !c.Answered.Load() {
			sender, exists := a.System.ProcessRegistry.Get(c.Sender)
			if _, hasEnded := sender.(hooks.EndedSender); hasEnded || !exists {
				c.Reject(a.System, reject.Unreachable())
			}
		}
	}
}

// failForwarded rejects the requests that were forwarded to an unreachable leader.
func (a *admittedRequests) failForwarded(leader node.ID) {
	for _, c := range a.open {
		if c.ForwardedTo == leader {
			c.Reject(a.System, reject.Unreachable())
		}
	}
}

// onPeerStopped handles the requests that were forwarded to a peer that has stopped. It rejects the
// idempotent requests at once, because their senders can safely retry them.
//
// The other requests wait for up to an election timeout, because a reply may still report their
// outcome. Replies use a different connection than the peer's stop notice, so they can arrive after
// the notice. The peer's transport also sends a rejection for each request that arrives after the
// stop. If the peer's process has exited, Dispatcher.OnPeerUnreachable ends the wait.
func (a *admittedRequests) onPeerStopped(peer node.ID) {
	for _, c := range a.open {
		switch {
		case c.ForwardedTo != peer:
		case c.IsIdempotent():
			c.Reject(a.System, reject.Unreachable())
		default:
			a.stoppedPeer = peer
			a.repliesDueAt = a.Clock + a.ElectionTicks()
		}
	}
}

// stop rejects all requests.
func (a *admittedRequests) stop() {
	for _, c := range a.open {
		c.Reject(a.System, reject.Stopped(c.Outcome()))
	}
	a.open = nil
}

// takeAbandoned reports whether the applier holds timed-out or canceled requests that it should
// drop, and clears that flag.
func (a *admittedRequests) takeAbandoned() (has bool) {
	has, a.hasAbandoned = a.hasAbandoned, false
	return has
}
