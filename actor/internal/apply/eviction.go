package apply

import "example.com/raftactor/node"

// EvictionDue reports that the session table exceeds its limits after the entry with Index and
// Term. Sessions are evicted only by an entry that opens a session, so the leader must append one,
// with the limit SessionsMax.
type EvictionDue struct {
	Index       node.Index
	Term        node.Term
	SessionsMax int
}

// IgnoreDeadLetterLogging keeps the message out of Proto.Actor's logs.
func (*EvictionDue) IgnoreDeadLetterLogging() {}

func (a *applier) reportEviction() {
	if !a.IsLeader.Load() {
		return
	}
	if sessionsMax, isDue := a.sessions.Eviction(); isDue {
		a.ctx.Send(a.Member, &EvictionDue{Index: a.applied, Term: a.term, SessionsMax: sessionsMax})
	}
}
