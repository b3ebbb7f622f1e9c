package dispatch

import (
	"example.com/raftactor/internal/engine/apply"
	"example.com/raftactor/internal/engine/session"
	"example.com/raftactor/node"
)

// evictions are the entries by which a leader keeps the results of the sessions within
// Config.SessionBytesMax. Package session explains them.
type evictions struct {
	// due is the applier's latest report that has no entry yet, or nil.
	due *apply.EvictionDue
	// index and term are those of the last entry.
	index node.Index
	term  node.Term
}

// openingEntry returns a command that opens a session, and leaves at most so many.
func (e *executor) openingEntry(sessionsMax int) []byte {
	return session.EncodeOpenSession(e.Random.Uint64(), sessionsMax, e.Config.SessionBytesMax)
}

// evictIfDue appends the entry that the applier has asked for. A report is outdated if the log may
// have an eviction after it: the last one of this leader, or one of an earlier leader. The applier
// repeats its report after further entries, as long as it holds.
func (e *executor) evictIfDue() {
	due := e.evictions.due
	if due == nil {
		return
	}
	e.evictions.due = nil
	isOutdated := due.Term != e.Node.Term() ||
		due.Term == e.evictions.term && due.Index < e.evictions.index
	if isOutdated || e.Node.Role() != node.Leader {
		return
	}
	command := e.openingEntry(min(due.SessionsMax, e.Config.SessionsMax))
	if e.diskSpace.Reserve(command, len(e.turnProposals) == 0) != nil {
		return
	}
	for _, a := range e.Step(&node.Propose{Commands: [][]byte{command}, Time: e.time.Now()}) {
		switch a := a.(type) {
		case *node.Accepted:
			e.evictions.index, e.evictions.term = a.First, a.Term
		case *node.Rejected: // the entry gets the first room that an overloaded leader has again
			e.evictions.due = due
		}
	}
}
