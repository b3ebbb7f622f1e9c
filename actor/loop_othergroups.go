package raft

import (
	"example.com/raftactor/internal/engine/health/membership"
	"example.com/raftactor/internal/engine/keeper"
	"example.com/raftactor/node"
)

// Admits reports whether the transport may deliver an envelope from another system. Until the
// member has a group id, its keeper decides.
func (i peerReceiver) Admits(e *node.PeerEnvelope) bool {
	if i.keeper == nil {
		return true
	}
	m := firstMessage(e)
	if m != nil && i.keeper.Ignores(m.Head()) {
		return false
	}
	group := i.health.Group()
	if group.ID != 0 {
		return true
	}
	admission := i.keeper.Screen(keeper.Arrival{
		From: e.FromAddress, Message: m, IsEmpty: group.IsLogEmpty, LogGroup: group.LoggedID,
	})
	if admission == keeper.Reject {
		i.mailbox.PostUserMessage(membership.OtherGroupHeard{ID: e.From, Address: e.FromAddress})
	}
	return admission == keeper.Admit
}

// Vouches reports whether the sender of an admitted envelope may have moved. An empty founder knows
// only the addresses in its options, and no incarnation by which to recognize a member. Its keeper
// has checked the sender's group instead.
func (i peerReceiver) Vouches(e *node.PeerEnvelope) bool {
	m := firstMessage(e)
	if i.keeper == nil || m == nil || m.Head().Group == 0 {
		return false
	}
	group := i.health.Group()
	return group.ID == 0 && group.LoggedID == 0
}

// Refused gets an envelope whose sender has the ID of a member that runs elsewhere.
func (i peerReceiver) Refused(e *node.PeerEnvelope) {
	own := i.health.Group().ID
	if m := firstMessage(e); m != nil && own != 0 && m.Head().Group != 0 && m.Head().Group != own {
		i.mailbox.PostUserMessage(membership.OtherGroupHeard{ID: e.From, Address: e.FromAddress})
	}
}

// firstMessage returns the first message of an envelope, or nil.
func firstMessage(e *node.PeerEnvelope) node.Message {
	switch {
	case len(e.Messages) > 0:
		return e.Messages[0]
	case e.Chunk != nil && e.Chunk.Snapshot != nil:
		return e.Chunk.Snapshot
	}
	return nil
}
