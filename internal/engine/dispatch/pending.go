package dispatch

import (
	"math"
	"slices"
	"time"

	"example.com/raftactor/internal/engine/hooks"
	"example.com/raftactor/internal/engine/reject"
	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/internal/engine/shared/core"
	"example.com/raftactor/node"
)

// admittedRequests are the admitted requests. Owned by the raft actor, except the counters in
// usage.
type admittedRequests struct {
	*core.Member

	// open are the requests without a reply. Answered ones are removed in each tick, and when there
	// are compactAt requests.
	open      []*request.Request
	compactAt int
	// deadline is not after that of any open request. leader is the one of the last expire.
	deadline int64
	leader   node.ID
	// stoppedPeer is a member that has stopped and owes replies until repliesDueAt, or None.
	stoppedPeer  node.ID
	repliesDueAt int64
	usage        [request.Classes]request.Usage
	// hasAbandoned: the applier has answered requests that it has not dropped.
	hasAbandoned bool
	// isOverloaded: the problem is reported.
	isOverloaded bool
}

// compactMin is the number of requests from which on compact is worth its time.
const compactMin = 1024

// pending returns the number and the bytes of the proposals or the reads, whichever are more.
func (cs *admittedRequests) pending() (requests, bytes int64) {
	p, q := &cs.usage[request.Proposals], &cs.usage[request.Reads]
	return max(p.Requests.Load(), q.Requests.Load()), max(p.Bytes.Load(), q.Bytes.Load())
}

// compact removes the answered requests.
func (cs *admittedRequests) compact() {
	cs.open = slices.DeleteFunc(cs.open, func(c *request.Request) bool {
		if !c.Answered.Load() {
			return false
		}
		if !c.AtApplier {
			c.Release() // its client has canceled it
		} else if c.IsCounted() {
			cs.hasAbandoned = true
		}
		return true
	})
	cs.compactAt = 2 * len(cs.open) // so that the cost per request is constant
}

// expire rejects the requests that have timed out. If it is safe to send a request again, it is
// also rejected when it was forwarded to an earlier leader, or when this member has no contact with
// any leader: the client then asks another member. A stalled member reports its stranded commands.
func (cs *admittedRequests) expire(isLeaderless, isStalled bool) {
	leader := cs.Node.Leader()
	isReplaced := isStalled && leader != 0 && leader != cs.Config.ID
	cs.deadline, cs.leader = math.MaxInt64, leader
	if cs.stoppedPeer != node.None && cs.Clock >= cs.repliesDueAt {
		if cs.stoppedPeer != leader { // it may have started again
			cs.failForwarded(cs.stoppedPeer)
		}
		cs.stoppedPeer = node.None
	}
	for _, c := range cs.open {
		cs.deadline = min(cs.deadline, c.Deadline)
		switch {
		case c.Answered.Load():
		case c.Deadline <= cs.Clock:
			c.Reject(cs.System, reject.TimedOut(c.Outcome()))
		case isReplaced && c.AtApplier && c.Kind == request.Propose && !c.IsFenced:
			c.ReportStranded()
		case c.AtApplier || !c.Submitted || !c.IsIdempotent():
		case isLeaderless, c.ForwardedTo != 0 && leader != 0 && c.ForwardedTo != leader:
			c.Reject(cs.System, reject.Unreachable())
		}
	}
	cs.compact()
}

// TicksUntilDue returns the time after which expire has something to do. Requests that were
// answered or abandoned are removed within a second.
func (cs *admittedRequests) ticksUntilDue() int64 {
	switch {
	case len(cs.open) == 0:
		return math.MaxInt64
	case cs.leader != cs.Node.Leader(), cs.stoppedPeer != node.None:
		return 1
	}
	return min(cs.deadline-cs.Clock, cs.Ticks(time.Second))
}

// dropAbandoned drops the requests whose senders do not exist any more. In another actor system, a
// sender exists as long as its connection.
func (cs *admittedRequests) dropAbandoned() {
	for _, c := range cs.open {
		if c.Sender != nil && !c.Answered.Load() {
			sender, exists := cs.System.ProcessRegistry.Get(c.Sender)
			if _, hasEnded := sender.(hooks.EndedSender); hasEnded || !exists {
				c.Reject(cs.System, reject.Unreachable())
			}
		}
	}
}

// failForwarded rejects the requests that were forwarded to an unreachable leader.
func (cs *admittedRequests) failForwarded(leader node.ID) {
	for _, c := range cs.open {
		if c.ForwardedTo == leader {
			c.Reject(cs.System, reject.Unreachable())
		}
	}
}

// onPeerStopped rejects the requests that were forwarded to a member, if it is safe to send them
// again. The others wait: their replies travel on another connection than the member's goodbye, and
// its transport still declines those that have come too late. If its process has ended, the
// transport reports it as unreachable.
func (cs *admittedRequests) onPeerStopped(peer node.ID) {
	for _, c := range cs.open {
		switch {
		case c.ForwardedTo != peer:
		case c.IsIdempotent():
			c.Reject(cs.System, reject.Unreachable())
		default:
			cs.stoppedPeer = peer
			cs.repliesDueAt = cs.Clock + cs.ElectionTicks()
		}
	}
}

// stop rejects all requests.
func (cs *admittedRequests) stop() {
	for _, c := range cs.open {
		c.Reject(cs.System, reject.Stopped(c.Outcome()))
	}
	cs.open = nil
}

// takeAbandoned reports whether the applier has got answered requests to drop since the last call.
func (cs *admittedRequests) takeAbandoned() (has bool) {
	has, cs.hasAbandoned = cs.hasAbandoned, false
	return has
}
