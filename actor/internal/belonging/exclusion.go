package belonging

import (
	"example.com/raftactor/actor/internal/apply"
	"example.com/raftactor/actor/internal/applyqueue"
	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/actor/internal/divergence"
	"example.com/raftactor/actor/internal/subscribe"
	"example.com/raftactor/internal/contract/keeper"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// exclusionTracker decides whether the member must stop serving its state. It also logs and reports
// the problems SUPERSEDED and REPLICATION_STALLED when the node's status shows them.
type exclusionTracker struct {
	*core.Member
	hub             *subscribe.Hub
	applyQueue      *applyqueue.Queue
	removalDetector *removalDetector
	divergence      *divergence.Detector

	isSuperseded, isReplicationStalled bool
	// exclusion is the problem that forbids the member to serve subscriptions and reads, or nil.
	exclusion *raftpb.Problem
}

const supersededDetail = "the group was recovered or restored without this member, which has " +
	"stopped serving: keep its directory, which may have newer commands, and join the new group " +
	"with an empty one; to go back to the old group, stop both, and use raftctl recover on the " +
	"old directories"

func (e *exclusionTracker) update(status *node.Status) {
	if status.SupersededBy != node.None && !e.isSuperseded {
		e.isSuperseded = true
		e.Logger.Error("superseded: "+supersededDetail, "peer", uint64(status.SupersededBy))
		e.Problems.Report(raftpb.Problem_SUPERSEDED, uint64(status.SupersededBy), supersededDetail)
	}
	e.updateExclusion(status)
	if status.ReplicationStalled == e.isReplicationStalled {
		return
	}
	e.isReplicationStalled = status.ReplicationStalled
	if !status.ReplicationStalled {
		e.Problems.Resolve(raftpb.Problem_REPLICATION_STALLED)
		return
	}
	detail := "this member's entries reach no quorum, although its heartbeats do: check " +
		"the notes of its status, the disks of the others, and the bandwidth and the MTU of its " +
		"network"
	if e.IsOutvoted.Load() && status.FirstIndex > 1 {
		detail = "this member's entries reach no quorum, and it sends no snapshot to a voter " +
			"that is far behind, because it is outvoted: start a voter that has the right state"
	}
	e.Logger.Error("replication stalled: "+detail, "stepped-down", status.Role != node.Leader)
	e.Problems.Report(raftpb.Problem_REPLICATION_STALLED, 0, "%s", detail)
}

// updateExclusion decides whether the member may serve its state, and ends subscriptions and
// waiting queries if not. The member must not serve if it no longer belongs to the group, if the
// leader contradicts its committed entries, or if its state differs from the majority's state.
func (e *exclusionTracker) updateExclusion(status *node.Status) {
	kind := raftpb.Problem_KIND_UNSPECIFIED
	switch {
	case e.isSuperseded:
		kind = raftpb.Problem_SUPERSEDED
	case e.removalDetector.isRemoved && (status.LastIndex > 1 || e.removalDetector.hasJoined):
		kind = raftpb.Problem_REMOVED
	case status.ContradictedBy != node.None:
		kind = raftpb.Problem_GROUP_CONFLICT
	case e.IsOutvoted.Load():
		kind = raftpb.Problem_DIVERGED
	}
	if kind != e.exclusion.GetKind() {
		e.exclusion = e.Problems.Find(kind)
		if kind == raftpb.Problem_DIVERGED {
			e.exclusion = e.divergence.StateProblem()
		}
		e.hub.SetExclusion(e.exclusion.GetDetail())
		e.hub.SetOutvoted(e.IsOutvoted.Load())
		e.NotifyKeeper(keeper.Excluded{Problem: e.exclusion})
		if e.exclusion != nil {
			e.applyQueue.Work().Add(apply.AbandonQueries{
				Last: status.Commit, Reason: e.exclusion.Detail,
			})
		}
	}
}
