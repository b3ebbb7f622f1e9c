package raft

import (
	"example.com/raftactor/actor/internal/belonging"
	"example.com/raftactor/internal/contract/keeper"
	"example.com/raftactor/node"
)

// Admits reports whether the transport may deliver an envelope from a different actor system. The
// sender may belong to a deleted group, or to an unrelated group with the same name. A member that
// does not know its group ID yet cannot detect an unrelated group, so its [keeper.Keeper] decides.
func (p peerReceiver) Admits(e *node.PeerEnvelope) bool {
	if p.keeper == nil {
		return true
	}
	m := firstMessage(e)
	if m != nil && p.keeper.Ignores(m.Head()) {
		return false
	}
	group := p.health.Group()
	if group.ID != 0 {
		return true
	}
	admission := p.keeper.Screen(keeper.Arrival{
		From: e.FromAddress, Message: m, IsEmpty: group.IsLogEmpty, LogGroup: group.LoggedID,
	})
	if admission == keeper.Reject {
		p.mailbox.PostUserMessage(belonging.OtherGroupHeard{ID: e.From, Address: e.FromAddress})
	}
	return admission == keeper.Admit
}

// Vouches reports whether the transport may accept an envelope from an unexpected address. A peer
// that has moved is normally recognized by its incarnation (the generation of its storage). But a
// member that bootstraps with an empty store knows no incarnations yet. It trusts the sender
// anyway, because Admits has already checked the sender's group.
func (p peerReceiver) Vouches(e *node.PeerEnvelope) bool {
	m := firstMessage(e)
	if p.keeper == nil || m == nil || m.Head().Group == 0 {
		return false
	}
	group := p.health.Group()
	return group.ID == 0 && group.LoggedID == 0
}

// Refused is called with an envelope that the transport has rejected, because the sender uses the
// ID of a member that runs elsewhere. If the sender belongs to a different group, Refused reports
// the conflict to the raft actor.
func (p peerReceiver) Refused(e *node.PeerEnvelope) {
	own := p.health.Group().ID
	if m := firstMessage(e); m != nil && own != 0 && m.Head().Group != 0 && m.Head().Group != own {
		p.mailbox.PostUserMessage(belonging.OtherGroupHeard{ID: e.From, Address: e.FromAddress})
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
