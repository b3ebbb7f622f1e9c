package actortest

import (
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// OpenSession opens a session through a member.
func (f *Fixture) OpenSession(id node.ID) uint64 {
	f.Helper()
	return Done[*raftpb.SessionOpened](f, id, &raftpb.OpenSession{}).Session
}

// InSession returns a proposal in a session.
func InSession(session, sequence, lowest uint64, command string) *raftpb.Propose {
	return &raftpb.Propose{
		Command: []byte(command), Session: session, Sequence: sequence, LowestUnanswered: lowest,
	}
}
