package dispatch

import (
	"cmp"
	"time"

	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/raftpb"
)

// adminMax limits the number of pending administrative requests: membership changes, leadership
// transfers and snapshot requests.
const adminMax = 1024

// admit counts a request against the limits of its class, and sets its deadline. It returns a
// rejection if the request does not fit, and nil otherwise.
func (a *admittedRequests) admit(c *request.Request) *raftpb.Rejected {
	u, requestsMax, bytesMax := &a.usage[c.Class()], a.Config.PendingMax,
		a.Config.PendingBytesMax
	if c.Class() == request.Administration {
		requestsMax = adminMax
	}
	// A read whose MinIndex is after the end of the log may wait for an entry that never comes. It
	// gets only half of the limits, so that capacity remains for other reads.
	isAfterLog := c.MinIndex > 0 && c.MinIndex > a.Node.Status().LastIndex
	if isAfterLog {
		requestsMax, bytesMax = (requestsMax+1)/2, bytesMax/2
	}
	timeout := min(cmp.Or(c.Timeout, a.Config.RequestTimeout), request.TimeoutMax)
	// A request without a sender cannot be canceled, and a read after the end of the log may never
	// finish. Neither may wait longer than the default timeout.
	if _, hasNoSender := c.Responder.(*nilSender); isAfterLog || hasNoSender {
		timeout = min(timeout, a.Config.RequestTimeout)
	}
	if c.Batch() != nil && !u.HasRoomForAll(c, requestsMax, bytesMax) {
		return reject.PendingFull // the client retries each query separately, and some may fit
	}
	if !u.HasRoom(c.Bytes(), requestsMax, bytesMax) {
		u.Reject(a.Clock)
		if c.Class() == request.Administration {
			return reject.Overloaded("too many administrative requests are pending")
		}
		return reject.PendingFull
	}
	if len(a.open) >= max(a.compactAt, compactMin) {
		a.compact()
	}
	c.Deadline = deadlineAfter(a.Member, a.Clock, timeout)
	a.open, a.deadline = append(a.open, c), min(a.deadline, c.Deadline)
	u.Add(c)
	return nil
}

// deadlineAfter returns the tick at which a timeout ends that has begun at a tick. It adds one
// tick, because that tick had partly passed.
func deadlineAfter(m *core.Member, tick int64, timeout time.Duration) int64 {
	return tick + m.Ticks(timeout) + 1
}

// reportOverload updates the problem OVERLOADED at each tick. The problem begins when all requests
// of a class, such as all reads, have been rejected for a whole request timeout. It ends when a
// request of that class is accepted.
//
// A load balancer may send no requests at all to an overloaded member. The problem therefore also
// ends after a request timeout without rejections.
func (a *admittedRequests) reportOverload() {
	timeout, isOverloaded := a.Ticks(a.Config.RequestTimeout), false
	for i := range a.usage {
		u := &a.usage[i]
		if a.Clock-u.RejectedLast > timeout {
			u.RejectedSince = 0
		}
		isOverloaded = isOverloaded || u.RejectedSince > 0 &&
			u.RejectedLast-u.RejectedSince >= timeout
	}
	if isOverloaded == a.isOverloaded {
		return
	}
	a.isOverloaded = isOverloaded
	if isOverloaded {
		a.Problems.Report(raftpb.Problem_OVERLOADED, 0,
			"all proposals, or all reads, have been rejected as OVERLOADED for %v",
			a.Config.RequestTimeout)
	} else {
		a.Problems.Resolve(raftpb.Problem_OVERLOADED)
	}
}

// recordAccepted records that a request was executed or forwarded, which shows that its class is
// not overloaded.
func (a *admittedRequests) recordAccepted(c *request.Request) {
	a.usage[c.Class()].RejectedSince = 0
}
