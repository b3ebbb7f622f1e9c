package raft

import (
	"example.com/raftactor/actor/internal/commandtime"
	"example.com/raftactor/actor/internal/health"
	"example.com/raftactor/actor/internal/subscribe"
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/node"
)

// reportCatchUpToHub reports to the subscription hub how far the member has caught up. A member
// that has just started still applies old commands, and the hub has to skip them for subscribers
// that want only new commands.
func (r *raftActor) reportCatchUpToHub() {
	if !r.isHubCurrent {
		r.isHubCurrent = !r.hub.SetCatchUp(r.catchUpProgress())
	}
}

func (r *raftActor) catchUpProgress() subscribe.CatchUp {
	last := r.Storage.Log().Snapshot()
	// If the log contained only the bootstrap entry at the start, subscriptions do not wait for the
	// first leader.
	isBootstrapping := r.applyQueue.StartIndex() == 1
	c := subscribe.CatchUp{
		Commit:    r.health.NodeStatus().Commit,
		Snapshot:  hooks.Position{Index: last.Index, Term: last.Term, Time: last.Time},
		HasLeader: r.health.NodeStatus().Leader != node.None,
		IsLate:    !r.catchUp.HasJustStarted(),
		IsDone:    r.catchUp.WasDone() || isBootstrapping,
	}
	if r.history.IsTimed() {
		c.Target = r.catchUp.Target()
	}
	return c
}

// A machineHistory is the [hooks.History] that the member passes to its state machine.
type machineHistory struct {
	*commandtime.History
	hub    *subscribe.Hub
	health *health.Monitor
}

// ShareResults implements [hooks.History].
func (h machineHistory) ShareResults(results hooks.Results) { h.hub.SetResults(results) }

// GroupID implements [hooks.History].
func (h machineHistory) GroupID() uint64 { return h.hub.GroupID() }

// HasBegunEmpty implements [hooks.History].
func (h machineHistory) HasBegunEmpty() bool { return h.health.Group().HasBegunEmpty }

// IsRecentGroup implements [hooks.History].
func (h machineHistory) IsRecentGroup() bool { return h.health.Group().LoggedID.IsRecent() }
