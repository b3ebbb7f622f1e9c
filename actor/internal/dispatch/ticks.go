package dispatch

import (
	"time"

	"example.com/raftactor/actor/internal/apply"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
)

// Tick rejects the requests that have timed out. The member's clock has just advanced by elapsed
// ticks.
func (d *Dispatcher) Tick(elapsed int64) {
	d.waiting.tick(d.addresses.ReachesLeader())
	perSecond := d.member.Ticks(time.Second)
	if d.member.Clock/perSecond != (d.member.Clock-elapsed)/perSecond {
		d.admitted.dropAbandoned()
		if c := d.addressChange(); c != nil {
			d.handleRequest(c)
		}
	}
	isLeaderless := !d.addresses.ReachesLeader() && d.member.Clock >= d.waiting.leaderWaitEnd
	if isLeaderless {
		d.catchUp.Restart()
	}
	d.waiting.expire(d.waitCause)
	d.admitted.expire(isLeaderless, d.health.IsStalled())
	d.queries.expire()
	if d.admitted.takeAbandoned() {
		d.applyQueue.Work().Add(apply.DropAnswered{})
	}
	d.admitted.reportOverload()
}

// TicksUntilDue returns the number of ticks after which the raft actor must wake up for the
// dispatcher.
func (d *Dispatcher) TicksUntilDue() int64 {
	switch {
	case !d.waiting.isEmpty(), d.handover.term != 0:
		return 1
	case len(d.admitted.open) > 0 && !d.addresses.ReachesLeader():
		return 1
	case d.admitted.isOverloaded: // only a tick ends the problem OVERLOADED
		return 1
	}
	return d.admitted.ticksUntilDue()
}

// LeaderWaitEnd returns the tick at which the requests of clients stop waiting for a leader. That
// is one election timeout after the member has last reached a leader.
func (d *Dispatcher) LeaderWaitEnd() int64 { return d.waiting.leaderWaitEnd }

// addressChange returns a membership change that updates this member's address, if the
// configuration lists a different address than the transport uses. It returns nil if no change is
// needed, or if there is no leader.
func (d *Dispatcher) addressChange() *request.Request {
	address, isUnlisted := d.addresses.UnlistedAddress()
	if !isUnlisted || !d.member.IsIn(d.member.Node.Configuration()) ||
		d.member.Node.Leader() == node.None {
		return nil
	}
	return &request.Request{Kind: request.Change, Change: &node.AddMember{
		ID: d.member.Config.ID, Address: address, Incarnation: d.member.Node.Status().Incarnation,
	}}
}

// recordAddressBefore makes a leader write its own changed address to the configuration before it
// adds or promotes a member. The request c then gets CHANGE_IN_PROGRESS, and its client repeats it.
// Otherwise the new voter could become the leader before the next tick records the address, and
// would never reach this member. That is unnecessary with an addressed transport, where a member
// without a leader looks for the leader itself.
func (d *Dispatcher) recordAddressBefore(c *request.Request) {
	isGrowth := false
	switch change := c.Change.(type) {
	case *node.AddMember:
		isGrowth = change.ID != d.member.Config.ID
	case *node.Promote:
		isGrowth = true
	}
	if !isGrowth || d.member.TransportHooks.Addressed != nil {
		return
	}
	if own := d.addressChange(); own != nil {
		d.handleRequest(own)
	}
}
