package raft

import (
	"example.com/raftactor/internal/engine/health"
	"example.com/raftactor/internal/engine/hooks"
	"example.com/raftactor/internal/engine/shared/commandtime"
	"example.com/raftactor/internal/engine/subscribe"
	"example.com/raftactor/node"
)

// reportCatchUpToHub lets subscriptions from now on pass the commands from before the start.
func (r *raftActor) reportCatchUpToHub() {
	if !r.isHubCurrent {
		r.isHubCurrent = !r.hub.SetCatchUp(r.catchUpOfHub())
	}
}

func (r *raftActor) catchUpOfHub() subscribe.CatchUp {
	last := r.Storage.Log().Snapshot()
	// A founder with only the founding entry does not wait for its first leader.
	isFounding := r.feed.StartIndex() == 1
	c := subscribe.CatchUp{
		Commit:    r.health.NodeStatus().Commit,
		Snapshot:  hooks.Position{Index: last.Index, Term: last.Term, Time: last.Time},
		HasLeader: r.health.NodeStatus().Leader != node.None,
		IsLate:    !r.catchUp.HasJustStarted(),
		IsDone:    r.catchUp.WasDone() || isFounding,
	}
	if r.history.IsTimed() {
		c.Target = r.catchUp.Target()
	}
	return c
}

// A machineHistory is the [hooks.History] of a machine.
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
