package apply

import "example.com/raftactor/node"

// EvictionDue: after the entry at Index, which has Term, the table of sessions needs an opening
// entry with this limit on sessions.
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
