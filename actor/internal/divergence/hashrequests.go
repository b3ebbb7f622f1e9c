package divergence

import (
	"math"
	"time"

	"example.com/raftactor/actor/internal/apply"
	"example.com/raftactor/node"
)

// Different result checksums do not prove a divergence: equal sets or maps may be encoded as
// different bytes, and gob numbers its types anew in each process. Only state hashes can show that
// a member is wrong, but members rarely hash a large state. A member can therefore ask the leader
// to start a comparison. The leader announces its last log index, which no member has passed and
// all members will reach, and each member hashes its state there.

const (
	// requestTimeoutBase is how long a member keeps asking for a comparison of states.
	// requestTimeoutTicks adds time for computing the hashes.
	requestTimeoutBase = 3 * time.Second
	// requestTimeDivisor limits requested hashes to 1 % of the time, even if the members' results
	// differ constantly.
	requestTimeDivisor = 100
)

// A hashRequest is this member's pending request for an unscheduled comparison of state hashes. Its
// times are in ticks.
type hashRequest struct {
	// index is the lowest log index at which a comparison satisfies the request, or zero if no
	// request is pending.
	index    node.Index
	deadline int64
	// askAt is the time of the next request to the leader.
	askAt int64
}

// requestHashes schedules a request that all members compare their states at index or later. It
// does nothing if a request is pending, or if a majority has already agreed at index or later.
func (c *comparisons) requestHashes(index node.Index) {
	if c.request.index != 0 || index <= c.agreedAt {
		return
	}
	askAt := max(c.Clock, c.nextRequestAt)
	c.request = hashRequest{index: index, askAt: askAt, deadline: askAt + c.requestTimeoutTicks()}
}

// endRequest ends the pending request, and delays the next request. Without the delay, results that
// are encoded in a random order would trigger a hash after every checksum.
func (c *comparisons) endRequest() {
	if c.request.index != 0 {
		c.request, c.nextRequestAt = hashRequest{}, c.Clock+c.requestInterval()
	}
}

// advanceRequest sends or resends the pending request to the leader. The request ends at its
// deadline, unless this member's state differs from the majority's state. In that case the member
// needs a comparison to serve again, so it keeps asking at longer intervals.
func (c *comparisons) advanceRequest() {
	q := &c.request
	if q.index == 0 {
		return
	}
	isLate := c.Clock >= q.deadline
	if isLate && !c.IsOutvoted.Load() {
		c.endRequest()
		return
	}
	leader := c.Node.Leader()
	if !c.canHash() || leader == node.None || c.Clock < q.askAt {
		return
	}
	q.askAt = c.Clock + c.attemptTicks()
	if isLate {
		q.askAt += c.requestInterval()
	}
	if leader == c.Config.ID {
		c.demandHashes()
	} else {
		c.send(leader, node.Comparison{Subject: node.SubjectHashRequest})
	}
}

// ticksUntilRequestIsDue returns the number of ticks until the pending request must be sent or
// expires. It returns math.MaxInt64 if no request is pending, or after the deadline.
func (c *comparisons) ticksUntilRequestIsDue() int64 {
	if c.Clock >= c.request.deadline {
		return math.MaxInt64
	}
	return min(c.request.askAt, c.request.deadline) - c.Clock
}

// attemptTicks returns the time between two attempts to compare states. The time lets all members
// finish a hash, because a member that is still hashing would miss the next requested index.
func (c *comparisons) attemptTicks() int64 { return c.Ticks(repeatInterval + c.cost) }

func (c *comparisons) requestTimeoutTicks() int64 { return c.Ticks(requestTimeoutBase + 3*c.cost) }

func (c *comparisons) requestInterval() int64 {
	return c.Ticks(requestTimeDivisor * c.cost)
}

// demandHashes, at the leader, asks all members to hash their states at the leader's last index. It
// is rate-limited, because several members notice the same difference, and one comparison is
// enough.
func (c *comparisons) demandHashes() {
	if c.Node.Role() != node.Leader || c.Clock < c.nextDemandAt {
		return
	}
	c.nextDemandAt = c.Clock + c.attemptTicks()
	index := c.Node.Status().LastIndex
	c.sendToAll(node.Comparison{Subject: node.SubjectHashRequest, Index: index})
	c.hashOnDemand(index)
}

// hashOnDemand handles the leader's request for the state hash at index. If the hash is already
// known, it is sent even to peers that have answered before, because a restarted peer has lost it.
func (c *comparisons) hashOnDemand(index node.Index) {
	if own := c.find(node.Comparison{Subject: node.SubjectState, Index: index}); own != nil {
		c.sendToAll(own.Comparison)
	} else {
		c.applyQueue.Work().Add(&apply.Compare{Subject: node.SubjectHashRequest, Index: index})
	}
}
