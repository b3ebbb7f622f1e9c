package dispatch

import (
	"example.com/raftactor/actor/internal/apply"
	"example.com/raftactor/internal/wire/session"
	"example.com/raftactor/node"
)

// evictions tracks the log entries by which a leader evicts client sessions, so that their stored
// results stay within Config.SessionBytesMax. Package session explains eviction.
type evictions struct {
	// due is the latest eviction request for which no entry was appended yet, or nil.
	due *apply.EvictionDue
	// index and term identify the last eviction entry that this member has appended.
	index node.Index
	term  node.Term
}

// openingEntry returns a command that opens a session, and evicts old sessions so that at most
// sessionsMax remain.
func (e *executor) openingEntry(sessionsMax int) []byte {
	return session.EncodeOpenSession(e.Random.Uint64(), sessionsMax, e.Config.SessionBytesMax)
}

// evictIfDue appends an entry that evicts sessions, if the applier has requested an eviction. The
// applier lags behind the log, so it may request an eviction that is already appended. evictIfDue
// therefore ignores a request from before the last eviction entry, or from an earlier term. If the
// sessions still exceed their limit, the applier asks again after further entries.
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
		case *node.Rejected: // retry before the next proposals, so overload cannot starve eviction
			e.evictions.due = due
		}
	}
}
