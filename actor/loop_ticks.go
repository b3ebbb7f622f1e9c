package raft

import (
	"time"

	"example.com/raftactor/internal/engine/config"
	"example.com/raftactor/internal/engine/subscribe"
	"example.com/raftactor/node"
)

// handleTicks advances the clock of the node, the requests and the transfers.
func (r *raftActor) handleTicks(elapsed, active int64) {
	if elapsed == 0 {
		return
	}
	r.Clock += elapsed
	r.ActiveClock += active
	r.stepApplied()
	r.tick = node.Tick{Elapsed: int(elapsed), Collected: int(active - 1), Time: r.time.Now()}
	if !r.membership.DelaysFounding() {
		r.step(&r.tick)
	}
	r.requests.Tick(elapsed)
	r.hub.Tick(r.Clock, r.Config.Ticks(subscribe.ProbeInterval))
	r.divergence.Tick(r.catchUp.IsDone())
	r.snapshots.Tick()
	r.membership.Tick(active)
}

// ticksUntilDue returns the number of ticks after which this member has something to do, unless
// there is a message. So an idle member is rarely woken.
func (r *raftActor) ticksUntilDue() int64 {
	hasLeader, requestsDue := r.addresses.ReachesLeader(), r.requests.TicksUntilDue()
	isBusy := requestsDue <= 1 || hasLeader && r.catchUp.NeedsTicks()
	if isBusy || r.IsStopped() || r.Config.NeverSleeps {
		return 1
	}
	sleep := config.SleepMax
	if r.addresses.HasMoved() { // it asks the leader to record that, once a second
		sleep = time.Second
	}
	// For a while after the loss of a leader, the member has reports to make between its campaigns.
	reportsEnd := r.requests.LeaderWaitEnd() + 2*r.ElectionTicks()
	if !hasLeader && (r.Clock < reportsEnd || r.membership.DelaysFounding()) {
		sleep = r.Config.ElectionTimeout / 2
	}
	due := min(r.ticksUntilNodeIsDue(), r.Ticks(sleep))
	return max(1, min(due, requestsDue, r.health.TicksUntilDue(),
		r.diskSpace.TicksUntilDue(), r.catchUp.TicksUntilDue(), r.membership.TicksUntilDue(),
		r.snapshots.TicksUntilDue(), r.divergence.TicksUntilDue(r.health.NodeStatus().Applied)))
}

// ticksUntilNodeIsDue rounds the end of a leader's pause up to a tick that all groups share. Their
// heartbeats and the replies then share frames, system calls and wake-ups of the processes.
func (r *raftActor) ticksUntilNodeIsDue() int64 {
	due := r.Node.TicksUntilDue()
	isInPause := r.Node.Role() == node.Leader && due > r.Config.Ticks(r.Config.ElectionTimeout)
	if !isInPause {
		return int64(due)
	}
	return r.ticks.Align(int64(due), r.Ticks(config.IdleHeartbeatSlack))
}
