package raft

import "example.com/raftactor/node"

// standing logs and reports the problems in the node's status, for as long as they are there.
type standing struct {
	*core

	isSuperseded, isReplicationStalled bool
}

const supersededDetail = "the group was recovered or restored without this member, which has " +
	"stopped serving: keep its directory, which may have newer commands, and join the new group " +
	"with an empty one; to go back to the old group, stop both, and use raftctl recover on the " +
	"old directories"

func (s *standing) update(now *node.Status) {
	if now.SupersededBy != node.None && !s.isSuperseded {
		s.isSuperseded = true
		s.logger.Error("superseded: "+supersededDetail, "peer", uint64(now.SupersededBy))
		s.problems.report(Problem_SUPERSEDED, uint64(now.SupersededBy), supersededDetail)
	}
	if now.ReplicationStalled == s.isReplicationStalled {
		return
	}
	s.isReplicationStalled = now.ReplicationStalled
	if !now.ReplicationStalled {
		s.problems.resolve(Problem_REPLICATION_STALLED)
		return
	}
	const detail = "this member's entries reach no majority, although its heartbeats do: check " +
		"the MTU and the bandwidth of its network, and the disks of the others"
	s.logger.Error("replication stalled: "+detail, "stepped-down", now.Role != node.Leader)
	s.problems.report(Problem_REPLICATION_STALLED, 0, detail)
}
