package membership

import (
	"example.com/raftactor/internal/engine/apply"
	"example.com/raftactor/internal/engine/divergence"
	"example.com/raftactor/internal/engine/keeper"
	"example.com/raftactor/internal/engine/shared/applyfeed"
	"example.com/raftactor/internal/engine/shared/core"
	"example.com/raftactor/internal/engine/subscribe"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// exclusionTracker logs and reports the problems in the node's status, for as long as they are there.
type exclusionTracker struct {
	*core.Member
	hub             *subscribe.Hub
	feed            *applyfeed.Feed
	removalDetector *removalDetector
	divergence      *divergence.Detector

	isSuperseded, isReplicationStalled bool
	// exclusion is the problem because of which the member serves no streams, or nil.
	exclusion *raftpb.Problem
}

const supersededDetail = "the group was recovered or restored without this member, which has " +
	"stopped serving: keep its directory, which may have newer commands, and join the new group " +
	"with an empty one; to go back to the old group, stop both, and use raftctl recover on the " +
	"old directories"

func (s *exclusionTracker) update(now *node.Status) {
	if now.SupersededBy != node.None && !s.isSuperseded {
		s.isSuperseded = true
		s.Logger.Error("superseded: "+supersededDetail, "peer", uint64(now.SupersededBy))
		s.Problems.Report(raftpb.Problem_SUPERSEDED, uint64(now.SupersededBy), supersededDetail)
	}
	s.updateExclusion(now)
	if now.ReplicationStalled == s.isReplicationStalled {
		return
	}
	s.isReplicationStalled = now.ReplicationStalled
	if !now.ReplicationStalled {
		s.Problems.Resolve(raftpb.Problem_REPLICATION_STALLED)
		return
	}
	detail := "this member's entries reach no quorum, although its heartbeats do: check " +
		"the notes of its status, the disks of the others, and the bandwidth and the MTU of its " +
		"network"
	if s.IsOutvoted.Load() && now.FirstIndex > 1 {
		detail = "this member's entries reach no quorum, and it sends no snapshot to a voter " +
			"that is far behind, because it is outvoted: start a voter that has the right state"
	}
	s.Logger.Error("replication stalled: "+detail, "stepped-down", now.Role != node.Leader)
	s.Problems.Report(raftpb.Problem_REPLICATION_STALLED, 0, "%s", detail)
}

// updateExclusion ends the streams of a member that has belonged to the group, and no longer does,
// that cannot follow its leader, or that is outvoted.
func (s *exclusionTracker) updateExclusion(now *node.Status) {
	kind := raftpb.Problem_KIND_UNSPECIFIED
	switch {
	case s.isSuperseded:
		kind = raftpb.Problem_SUPERSEDED
	case s.removalDetector.reported && (now.LastIndex > 1 || s.removalDetector.hasJoined):
		kind = raftpb.Problem_REMOVED
	case now.ContradictedBy != node.None:
		kind = raftpb.Problem_GROUP_CONFLICT
	case s.IsOutvoted.Load():
		kind = raftpb.Problem_DIVERGED
	}
	if kind != s.exclusion.GetKind() {
		s.exclusion = s.Problems.Find(kind)
		if kind == raftpb.Problem_DIVERGED {
			s.exclusion = s.divergence.StateProblem()
		}
		s.hub.SetExclusion(s.exclusion.GetDetail())
		s.NotifyKeeper(keeper.Excluded{Problem: s.exclusion})
		if s.exclusion != nil {
			s.feed.Work().Add(apply.AbandonQueries{Last: now.Commit, Reason: s.exclusion.Detail})
		}
	}
}
