package dispatch

import (
	"cmp"

	"example.com/raftactor/internal/engine/reject"
	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/raftpb"
)

// adminMax limits the membership changes, leadership transfers and requested snapshots.
const adminMax = 1024

// admit counts a request and sets its deadline, or returns its rejection.
func (cs *admittedRequests) admit(c *request.Request) *raftpb.Rejected {
	u, requestsMax, bytesMax := &cs.usage[c.Class()], cs.Config.PendingMax,
		cs.Config.PendingBytesMax
	if c.Class() == request.Administration {
		requestsMax = adminMax
	}
	// An index after the log may never come, so such reads leave half of the room to others.
	isEarly := c.MinIndex > 0 && c.MinIndex > cs.Node.Status().LastIndex
	if isEarly {
		requestsMax, bytesMax = (requestsMax+1)/2, bytesMax/2
	}
	timeout := min(cmp.Or(c.Timeout, cs.Config.RequestTimeout), request.TimeoutMax)
	// No caller can abandon a request without a sender.
	if _, hasNoSender := c.Responder.(*nilSender); isEarly || hasNoSender {
		timeout = min(timeout, cs.Config.RequestTimeout)
	}
	if c.Batch() != nil && !u.HasRoomForBatch(c, requestsMax, bytesMax) {
		return reject.PendingFull // each query comes again, and some may fit
	}
	if !u.HasRoom(c.Bytes(), requestsMax, bytesMax) {
		u.Reject(cs.Clock)
		if c.Class() == request.Administration {
			return reject.Overloaded("too many administrative requests are pending")
		}
		return reject.PendingFull
	}
	if len(cs.open) >= max(cs.compactAt, compactMin) {
		cs.compact()
	}
	c.Deadline = cs.Clock + cs.Ticks(timeout) + 1 // the first tick has partly passed
	cs.open, cs.deadline = append(cs.open, c), min(cs.deadline, c.Deadline)
	u.Add(c)
	return nil
}

// reportOverload reports a problem if all requests of a class have been rejected for longer than
// the request timeout. The problem ends when a request is accepted, or when there has been no
// rejection for that time, so that a load balancer tries again. It is called in each tick.
func (cs *admittedRequests) reportOverload() {
	timeout, isOverloaded := cs.Ticks(cs.Config.RequestTimeout), false
	for i := range cs.usage {
		u := &cs.usage[i]
		if cs.Clock-u.RejectedLast > timeout {
			u.RejectedSince = 0
		}
		isOverloaded = isOverloaded || u.RejectedSince > 0 &&
			u.RejectedLast-u.RejectedSince >= timeout
	}
	if isOverloaded == cs.isOverloaded {
		return
	}
	cs.isOverloaded = isOverloaded
	if isOverloaded {
		cs.Problems.Report(raftpb.Problem_OVERLOADED, 0,
			"all proposals, or all reads, have been rejected as OVERLOADED for %v",
			cs.Config.RequestTimeout)
	} else {
		cs.Problems.Resolve(raftpb.Problem_OVERLOADED)
	}
}

// accepted records that a request has got on, so its class is not overloaded.
func (cs *admittedRequests) accepted(c *request.Request) { cs.usage[c.Class()].RejectedSince = 0 }
