package actortest

import (
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// Promote returns the request that makes a learner a voter.
func Promote(id node.ID) *raftpb.ChangeMembers {
	return &raftpb.ChangeMembers{Change: raftpb.ChangeMembers_PROMOTE, Id: uint64(id)}
}

// Demote returns the request that makes a voter a learner.
func Demote(id node.ID) *raftpb.ChangeMembers {
	return &raftpb.ChangeMembers{Change: raftpb.ChangeMembers_DEMOTE, Id: uint64(id)}
}

// Remove returns the request that removes a member.
func Remove(id node.ID) *raftpb.ChangeMembers {
	return &raftpb.ChangeMembers{Change: raftpb.ChangeMembers_REMOVE, Id: uint64(id)}
}

// AddLearner is the request to add a member.
func AddLearner(id node.ID, address string) *raftpb.ChangeMembers {
	return &raftpb.ChangeMembers{Change: raftpb.ChangeMembers_ADD, Id: uint64(id), Address: address}
}
