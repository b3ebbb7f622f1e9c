package node_test

import (
	"example.com/raftactor/internal/harness/nodetest"
	"example.com/raftactor/node"
)

// An oldCopy is the copy of a stopped member's storage.
type oldCopy struct {
	member *nodetest.Member
	log    *nodetest.Log
	// isPutBack reports that the copy has replaced the storage.
	isPutBack bool
}

// isUndetected reports whether a member uses the copy with its old incarnation. Meanwhile the
// simulation creates no storage, because a new one could not recognize the copy.
func (o *oldCopy) isUndetected() bool {
	return o.isPutBack && o.member.Log().Durable().Incarnation() == o.log.Incarnation()
}

// useOldCopy copies a storage, or puts the copy back once all others have seen a later start.
func (s *simulation) useOldCopy() {
	c, o := s.cluster, &s.oldCopy
	switch {
	case o.isUndetected():
	case o.log == nil || o.member.Log().Incarnation() != o.log.Incarnation() || s.random.chance(50):
		if m := s.up(); m != nil && m.Node().Status().Group != 0 &&
			m.Log().Pending() == 0 && m.Node().Configuration().VoterCount() > 1 {
			c.Crash(m.ID())
			*o = oldCopy{member: m, log: m.Log().Copy()}
			c.Restart(m.ID())
		}
	case len(s.wiped) == 0 && s.leavesMajority(o.member.ID()) && s.allRecognize(o):
		c.Crash(o.member.ID())
		c.PutBack(o.member.ID(), o.log)
		o.isPutBack, s.wiped[o.member.ID()], s.copied[o.member.ID()] = true, true, true
	}
}

func (s *simulation) allRecognize(o *oldCopy) bool {
	for _, m := range s.cluster.Members() {
		known := node.RememberedStart(m.Log().Copy().Memo(), o.log.Incarnation())
		_, isMember := m.Node().Configuration().Member(o.member.ID())
		if !isMember || m != o.member && known.Number() < o.log.Start().Number() {
			return false
		}
	}
	return true
}

// start restarts a member. The start number of an undetected copy must not overtake the known one.
func (s *simulation) start(m *nodetest.Member) {
	if o := &s.oldCopy; o.member == m && o.isUndetected() {
		s.cluster.PutBack(m.ID(), o.log)
	}
	s.cluster.Restart(m.ID())
}
