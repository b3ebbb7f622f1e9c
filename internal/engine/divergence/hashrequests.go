package divergence

import (
	"math"
	"time"

	"example.com/raftactor/internal/engine/apply"
	"example.com/raftactor/node"
)

// Different results prove nothing: equal sets or maps may have different bytes, and gob numbers its
// types anew in each process. Only the states can show that a member is wrong, but members hash a
// large state rarely, and a leader may never do so. A member that needs a comparison therefore asks
// the leader for one. The leader names the end of its log, which no member has passed and all will
// reach, and all members hash their states there.

const (
	// proofWait is the time for which a member asks for a comparison of states, in addition to the
	// time that hashes are known to take.
	proofWait = 3 * time.Second
	// requestTimeDivisor limits the hashes for results that differ all the time to 1 % of the time.
	requestTimeDivisor = 100
)

// An hashRequest is a member's need for a comparison of states out of turn. Its times are in ticks.
type hashRequest struct {
	// index is the lowest one at which a comparison helps, or zero if the member needs none.
	index    node.Index
	deadline int64
	// askAt is the time of the next request to the leader.
	askAt int64
}

// requestHashes has the members compare their states at an index or after it, unless they have done so.
func (c *comparisons) requestHashes(index node.Index) {
	if c.request.index != 0 || index <= c.agreedAt {
		return
	}
	askAt := max(c.Clock, c.quietUntil)
	c.request = hashRequest{index: index, askAt: askAt, deadline: askAt + c.proofTicks()}
}

// endRequest also delays the next one, because results in a random order differ in each block.
func (c *comparisons) endRequest() {
	if c.request.index != 0 {
		c.request, c.quietUntil = hashRequest{}, c.Clock+c.requestInterval()
	}
}

// advanceRequest asks the leader for a comparison. After the deadline, only an outvoted member goes
// on asking, and rarely.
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

// ticksUntilRequestIsDue keeps a member awake until the deadline of its inquiry.
func (c *comparisons) ticksUntilRequestIsDue() int64 {
	if c.Clock >= c.request.deadline {
		return math.MaxInt64
	}
	return min(c.request.askAt, c.request.deadline) - c.Clock
}

// attemptTicks lets all members finish a hash. One that is still busy would miss the next index.
func (c *comparisons) attemptTicks() int64 { return c.Ticks(repeatInterval + c.cost) }

func (c *comparisons) proofTicks() int64 { return c.Ticks(proofWait + 3*c.cost) }

func (c *comparisons) requestInterval() int64 {
	return c.Ticks(requestTimeDivisor * c.cost)
}

// demandHashes has all members hash their states at the end of the leader's log. Several members
// notice the same difference, and one comparison serves them all.
func (c *comparisons) demandHashes() {
	if c.Node.Role() != node.Leader || c.Clock < c.demandAt {
		return
	}
	c.demandAt = c.Clock + c.attemptTicks()
	index := c.Node.Status().LastIndex
	c.sendToAll(node.Comparison{Subject: node.SubjectHashRequest, Index: index})
	c.hashOnDemand(index)
}

// hashOnDemand sends the hash at an index to all members: one that has restarted lacks it again.
func (c *comparisons) hashOnDemand(index node.Index) {
	if own := c.find(node.Comparison{Subject: node.SubjectState, Index: index}); own != nil {
		c.sendToAll(own.Comparison)
	} else {
		c.feed.Work().Add(&apply.Compare{Subject: node.SubjectHashRequest, Index: index})
	}
}
