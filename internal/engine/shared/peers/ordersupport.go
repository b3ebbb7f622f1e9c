package peers

import (
	"slices"
	"sync/atomic"

	"example.com/raftactor/internal/engine/shared/core"
	"example.com/raftactor/node"
)

// OrderSupport detects whether all members preserve the order of a sender's commands. A member of
// release 0.4 or earlier ignores the order when it leads, and drops the ordering information when
// it forwards a command. The leader recognizes these old members by their heartbeat replies, and
// informs the followers in its heartbeats.
type OrderSupport struct {
	*core.Member

	// older lists the members whose latest heartbeat reply came from release 0.4 or earlier.
	older []node.ID
	// isMissing is true if any member ignores the order of commands. The status shows it as
	// Unordered. Any goroutine may read it.
	isMissing atomic.Bool
}

// Stamp sets KeepsOrder in an outgoing heartbeat or heartbeat reply.
func (s *OrderSupport) Stamp(m node.Message) {
	switch m := m.(type) {
	case *node.Heartbeat:
		s.update()
		m.KeepsOrder = len(s.older) == 0
	case *node.HeartbeatReply:
		m.KeepsOrder = true
	}
}

// OnMessage records KeepsOrder from a heartbeat or heartbeat reply that the node has handled.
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

// update forgets the members that have left the group, and recomputes isMissing. Only the leader
// calls it.
func (s *OrderSupport) update() {
	s.older = slices.DeleteFunc(s.older, func(id node.ID) bool {
		_, isMember := s.Node.Configuration().Member(id)
		return !isMember
	})
	s.isMissing.Store(len(s.older) > 0)
}

// IsMissing reports whether any member ignores the order of commands. It is safe for concurrent
// use.
func (s *OrderSupport) IsMissing() bool { return s.isMissing.Load() }
