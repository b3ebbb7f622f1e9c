package driver

import (
	"runtime"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/engine/config"
	"example.com/raftactor/internal/engine/health/membership"
	"example.com/raftactor/internal/engine/shared/peers"
	"example.com/raftactor/internal/engine/subscribe"
	"example.com/raftactor/mailbox"
	"example.com/raftactor/node"
)

// turn handles all messages that have arrived: completions, then peers, ticks and requests. The
// results leave at its end. So a turn costs one message for each peer, one for the applier, and one
// sync.
func (r *raftActor) turn(b *mailbox.Batch) {
	r.requests.BeginTurn(b.Requests)
	r.Stats.StartTurn()
	if done, isDone := r.syncs.BeginTurn(); isDone {
		r.completeSync(done) // before the ticks, which would take the disk for slow
	}
	r.handleTicks(r.ticks.TakeIdle())
	for _, m := range b.Control {
		r.handleControl(actor.UnwrapEnvelopeMessage(m))
	}
	for _, m := range b.Peer {
		switch m := actor.UnwrapEnvelopeMessage(m).(type) {
		case *node.PeerEnvelope:
			r.handleEnvelope(m)
		case peerSilent:
			r.step(&node.PeerSilent{Peer: m.id, Ticks: r.Config.Ticks(m.duration)})
		case membership.OtherGroupHeard:
			r.membership.OnOtherGroup(m)
		}
	}
	r.handleTicks(r.ticks.Take())
	r.requests.Dispatch()
	r.endTurn()
	r.ticks.WakeAfter(r.ticksUntilDue())
}

// endTurn sends the messages of the turn, syncs, and passes entries to the applier.
func (r *raftActor) endTurn() {
	r.addresses.ReportListening()
	if !r.sendAndSync() {
		return
	}
	applied := r.feed.Applied()
	r.catchUp.Update(r.health.NodeStatus(), applied)
	// A new condition may be announced, and a probe may be complete at once.
	for r.health.UpdateFitness(applied) {
		if !r.sendAndSync() {
			return
		}
	}
	r.diskSpace.EndTurn()
	r.membership.EndTurn(r.health.NodeStatus())
	r.feed.Flush()
	r.syncs.EndTurn(r.awaitsDisk)
	if pending, _ := r.requests.Pending(); pending >= busyRequests {
		// clients with a reply can send their next request, so that the next turn has more of them
		runtime.Gosched()
	}
}

// sendAndSync sends the messages, starts the sync, and publishes the status. It reports whether the
// member still runs. It sends the messages that need no sync first, so that the followers' disks
// work at the same time (§10.2.1). A sync that completes at once leads to more messages.
func (r *raftActor) sendAndSync() bool {
	if !r.IsStopped() {
		r.sendMessages()
	}
	for !r.IsStopped() {
		done, isDone := r.syncs.Start()
		if !isDone {
			break
		}
		r.completeSync(done)
	}
	if r.IsStopped() {
		return false
	}
	r.sendMessages()
	r.publishStatus()
	r.reportCatchUpToHub()
	return true
}

// sendMessages passes the messages to the transport, and returns the entries that do not fit there
// to the node.
func (r *raftActor) sendMessages() {
	r.outbox.Flush()
	unsent := r.transportReports.TakeUnsent()
	for i := range unsent {
		r.step(&unsent[i])
	}
}

// busyRequests is the number of open requests from which on a member yields after each turn.
const busyRequests = 8

func (r *raftActor) handleEnvelope(e *node.PeerEnvelope) {
	if r.IsStopped() {
		return
	}
	if r.Logger.IsTrace() {
		peers.TraceEnvelope(r.Logger, "received", e)
	}
	r.addresses.SetReachable(e.From)
	r.membership.OnEnvelope(e)
	switch {
	case e.Chunk != nil, e.Ack != nil:
		r.snapshots.OnPeer(e)
	case e.Checksum != nil:
		r.divergence.OnPeer(e.From, e.Checksum)
	}
	if e.Room != nil {
		r.diskSpace.OnPeer(e.From, e.Room)
	}
	for _, m := range e.Messages {
		if m.Head().From != e.From {
			continue // the transport has authenticated the envelope only
		}
		r.catchUp.OnMessage(m)
		if !r.diskSpace.Allows(m) {
			continue
		}
		r.membership.OnMessage(m)
		r.receive.Message = m
		r.step(&r.receive)
		r.time.OnMessage(m)
		r.orderSupport.OnMessage(m)
	}
	if e.Stopped {
		r.addresses.SetStopped(e.From)
		r.step(&node.PeerStopped{Peer: e.From})
		r.requests.OnPeerStopped(e.From)
	}
}

// TicksUntilDue returns the number of ticks after which this member has something to do, unless
// there is a message. So an idle member is rarely woken.
func (r *raftActor) ticksUntilDue() int64 {
	hasLeader := r.addresses.ReachesLeader()
	if hasLeader && r.catchUp.NeedsTicks() || r.IsStopped() {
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
	return max(1, min(due, r.requests.TicksUntilDue(), r.health.TicksUntilDue(),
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

// handleTicks advances the clock of the node, the requests and the transfers.
func (r *raftActor) handleTicks(elapsed, events int64) {
	if elapsed == 0 {
		return
	}
	r.Clock += elapsed
	r.ActiveClock += events
	r.stepApplied()
	r.tick = node.Tick{Elapsed: int(elapsed), Collected: int(events - 1), Time: r.time.Now()}
	if !r.membership.DelaysFounding() {
		r.step(&r.tick)
	}
	r.requests.Tick(elapsed)
	r.hub.Tick(r.Clock, r.Config.Ticks(subscribe.ProbeInterval))
	r.divergence.Tick(r.catchUp.IsDone())
	r.snapshots.Tick()
	r.membership.Tick(events)
}

// publishStatus shows the node's current state to other goroutines.
func (r *raftActor) publishStatus() {
	r.history.Update()
	r.health.Publish()
}
