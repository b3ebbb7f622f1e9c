package raft

import (
	"runtime"
	"slices"

	"example.com/raftactor/internal/engine/shared/peers"
	"example.com/raftactor/node"
)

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

// busyRequests is the number of open requests from which on a member yields after each turn.
const busyRequests = 8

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

// publishStatus shows the node's current state to other goroutines.
func (r *raftActor) publishStatus() {
	r.history.Update()
	r.health.Publish()
}

// completeSync releases the messages that waited for a sync.
func (r *raftActor) completeSync(done peers.SyncDone) {
	r.syncs.Complete(done)
	r.synced.Seq = done.Seq
	r.step(&r.synced)
	r.snapshots.OnSynced()
}

// awaitsDisk reports whether the end of a sync may let this member do more than send messages.
// Code that begins to wait for the member's own disk belongs in this list.
func (r *raftActor) awaitsDisk() bool {
	s := r.health.NodeStatus()
	switch {
	case r.requests.AwaitsDisk():
		return true
	// A durable state machine waits for the disk, and the status would show a lag of this member.
	case s.Durable < s.Commit, r.feed.AwaitsDisk():
		return true
	case r.snapshots.AwaitsDisk():
		return true
	case s.UnsyncedTicks > 0, !r.health.IsFit():
		return true
	case s.Group == 0, s.ConfigurationIndex > s.Commit:
		return true
	case s.Role == node.Leader: // this disk may complete a majority
		isAhead := func(p node.PeerStatus) bool { return p.Match > s.Commit }
		return s.Configuration.VoterCount() < 2 ||
			slices.ContainsFunc(s.Peers, isAhead)
	}
	return s.Role != node.Follower || s.Leader == node.None
}
