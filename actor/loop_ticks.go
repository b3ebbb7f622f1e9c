package raft

import (
	"time"

	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
)

// handleTicks advances the member's clock, and passes the ticks to the node and the components.
// elapsed counts all new ticks, and active counts only the ticks in which the member was able to
// run.
func (r *raftActor) handleTicks(elapsed, active int64) {
	if elapsed == 0 {
		return
	}
	r.Clock += elapsed
	r.ActiveClock += active
	r.stepApplied()
	r.tick = node.Tick{Elapsed: int(elapsed), Collected: int(active - 1), Time: r.time.Now()}
	if !r.belonging.DelaysFounding() {
		r.step(&r.tick)
	}
	r.requests.Tick(elapsed)
	r.hub.Tick(r.Clock, r.Config.Ticks(request.ProbeInterval))
	r.divergence.Tick(r.catchUp.IsDone())
	r.snapshots.Tick()
	r.belonging.Tick(active)
	r.notifier.tick()
}

// ticksUntilDue returns the number of ticks for which the member can sleep if no message arrives.
// This saves waking an idle member at every tick.
func (r *raftActor) ticksUntilDue() int64 {
	hasLeader, requestsDue := r.addresses.ReachesLeader(), r.requests.TicksUntilDue()
	isBusy := requestsDue <= 1 || hasLeader && r.catchUp.NeedsTicks()
	if isBusy || r.IsStopped() || r.Config.NeverSleeps {
		return 1
	}
	sleep := config.SleepMax
	if r.addresses.HasMoved() {
		// Once a second, the member asks the leader to record its new address.
		sleep = time.Second
	}
	// A member that slept until its next campaign would report a missing leader too late. For a
	// while after losing its leader, it therefore wakes twice per election timeout.
	reportsEnd := r.requests.LeaderWaitEnd() + 2*r.ElectionTicks()
	if !hasLeader && (r.Clock < reportsEnd || r.belonging.DelaysFounding()) {
		sleep = r.Config.ElectionTimeout / 2
	}
	due := min(r.ticksUntilNodeIsDue(), r.Ticks(sleep))
	return max(1, min(due, requestsDue, r.health.TicksUntilDue(),
		r.diskSpace.TicksUntilDue(), r.catchUp.TicksUntilDue(), r.belonging.TicksUntilDue(),
		r.snapshots.TicksUntilDue(), r.divergence.TicksUntilDue(r.health.NodeStatus().Applied)))
}

// ticksUntilNodeIsDue returns the number of ticks until the node's next timeout.
//
// If many idle groups sent their heartbeats at different times, each heartbeat would cost a network
// frame, a system call and a wake-up of the process. An idle leader therefore rounds its wait up to
// a tick that all groups share.
func (r *raftActor) ticksUntilNodeIsDue() int64 {
	due := r.Node.TicksUntilDue()
	isIdleLeader := r.Node.Role() == node.Leader && due > r.Config.Ticks(r.Config.ElectionTimeout)
	if !isIdleLeader {
		return int64(due)
	}
	return r.ticks.Align(int64(due), r.Ticks(config.IdleHeartbeatSlack))
}
