package peers

import (
	"slices"
	"sync/atomic"

	"example.com/raftactor/internal/engine/shared/core"
	"example.com/raftactor/node"
)

// OrderSupport finds out whether all members keep the order of a sender's commands. A member of
// release 0.4 or before ignores the order as the leader, and drops it when it forwards a command.
// The leader learns of such members from their replies, and tells the others in its heartbeats.
type OrderSupport struct {
	*core.Member

	// older are the members whose last reply came from such a release.
	older []node.ID
	// isMissing is Status.Unordered. Any goroutine reads it.
	isMissing atomic.Bool
}

// Stamp sets the field in a message for another member, if it has one.
func (s *OrderSupport) Stamp(m node.Message) {
	switch m := m.(type) {
	case *node.Heartbeat:
		s.update()
		m.KeepsOrder = len(s.older) == 0
	case *node.HeartbeatReply:
		m.KeepsOrder = true
	}
}

// OnMessage records the field in a message that the node has handled.
func (s *OrderSupport) OnMessage(m node.Message) {
	if m.Head().Term != s.Node.Term() {
		return
	}
	switch m := m.(type) {
	case *node.Heartbeat:
		if m.Round > 0 && m.From == s.Node.Leader() {
			s.isMissing.Store(!m.KeepsOrder)
		}
	case *node.HeartbeatReply:
		if m.Round > 0 && s.Node.Role() == node.Leader {
			s.older = slices.DeleteFunc(s.older, func(id node.ID) bool { return id == m.From })
			if !m.KeepsOrder {
				s.older = append(s.older, m.From)
			}
			s.update()
		}
	}
}

// update forgets the members that have left, at the leader.
func (s *OrderSupport) update() {
	s.older = slices.DeleteFunc(s.older, func(id node.ID) bool {
		_, isMember := s.Node.Configuration().Member(id)
		return !isMember
	})
	s.isMissing.Store(len(s.older) > 0)
}

// IsMissing reports whether any member ignores the order. It is safe for concurrent use.
func (s *OrderSupport) IsMissing() bool { return s.isMissing.Load() }
