package driver

import (
	"example.com/raftactor/internal/engine/keeper"
	"example.com/raftactor/node"
)

// namesakeHeard: a member of another group of this name has sent an envelope, which was dropped.
type namesakeHeard struct {
	id      node.ID
	address string
}

func (namesakeHeard) IgnoreDeadLetterLogging() {}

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
	own, logged, last := i.status.belonging()
	if own != 0 {
		return true
	}
	admission := i.keeper.Screen(keeper.Arrival{
		From: e.FromAddress, Message: m, IsEmpty: last <= 1, LogGroup: logged,
	})
	if admission == keeper.Reject {
		i.mailbox.PostUserMessage(namesakeHeard{e.From, e.FromAddress})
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
	own, logged, _ := i.status.belonging()
	return own == 0 && logged == 0
}

// Refused gets an envelope whose sender has the ID of a member that runs elsewhere.
func (i peerReceiver) Refused(e *node.PeerEnvelope) {
	own, _, _ := i.status.belonging()
	if m := firstMessage(e); m != nil && own != 0 && m.Head().Group != 0 && m.Head().Group != own {
		i.mailbox.PostUserMessage(namesakeHeard{e.From, e.FromAddress})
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
