package node

import "fmt"

// A group that has lost committed entries can elect a leader without them. A member that still
// stores those entries can then never follow, and its state differs from the group's permanently.
// The member must not answer reads from that state, and both sides must report the conflict,
// although often only one of them sees the evidence.

// A contradiction describes how the log of leader by conflicts with this member's committed
// entries. The zero value means that there is no conflict.
type contradiction struct {
	by     ID
	detail string
}

func (n *Node) isContradicted() bool { return n.contradiction.by != None }

// conflictsAt reports whether message m claims a term for entry i that contradicts the committed
// entries. If so, it also calls contradict.
func (n *Node) conflictsAt(m Message, i Index, claimed Term) bool {
	if i > n.commit {
		return false
	}
	// Terms never decrease, so the oldest known term is an upper bound for the terms of compacted
	// entries.
	known := max(i, n.log.FirstIndex()-1)
	term, ok := n.term(known)
	switch {
	case !ok, claimed == term, known > i && claimed < term:
		return false
	case known > i:
		n.contradict(m, "has term %d at index %d, but index %d is committed with term %d",
			claimed, i, known, term)
	default:
		n.contradict(m, "has term %d at index %d, which is committed with term %d",
			claimed, i, term)
	}
	return true
}

// conflictsWithReadIndex reports whether the leader's commit index shows that the leader lacks
// committed entries. A correct leader's read index is never below an earlier commit index, and its
// entry has the leader's term.
func (n *Node) conflictsWithReadIndex(m *ReadIndexReply) bool {
	if !n.reads.isConfirmed(m.Batch) {
		return false
	}
	if m.Index < n.reads.queue.at(0).index {
		n.contradict(m, "has the commit index %d, but index %d was committed before",
			m.Index, n.reads.queue.at(0).index)
		return true
	}
	return n.conflictsAt(m, m.Index, m.Term)
}

// contradict reports a message that contradicts the committed entries. If it comes from the
// member's own leader, the member serves no reads until a leader's log matches these entries.
func (n *Node) contradict(m Message, format string, args ...any) {
	h, detail := m.Head(), fmt.Sprintf(format, args...)
	if h.From != n.leader || h.Term != n.hardState.Term {
		n.reportViolation(m, ConflictingEntry, "%s", detail)
		return
	}
	n.contradiction = contradiction{by: h.From, detail: detail}
	n.failReads()
	n.reportContradiction(m)
}

// reportContradiction reports the contradiction to the driver and to the leader. The reply rejects
// index 0, at which all logs match.
func (n *Node) reportContradiction(m Message) {
	n.reportViolation(m, ConflictingEntry, "%s", n.contradiction.detail)
	n.send(AppendEntriesReply{Header: n.replyTo(m), Commit: n.commit})
}

// onContradicted handles a follower's report that the leader's log contradicts the follower's
// committed entries. The leader probes the follower again, which clears the conflict if the logs
// match after all.
func (n *Node) onContradicted(p *progress, m *AppendEntriesReply) {
	n.reportViolation(m, ConflictingEntry, "has committed other entries than the leader, up to "+
		"index %d, and serves no reads", m.Commit)
	if p.state == replicating {
		p.enter(probing, p.next)
		p.paused = true
	}
}

// onCommitBeyondLog handles a reply of a follower that has committed more than the leader's log
// contains. The leader would send this follower no entries, so it sends an empty AppendEntries at
// the end of its log, from which the follower can detect the conflict.
func (n *Node) onCommitBeyondLog(m Message, commit Index) {
	n.reportViolation(m, ConflictingEntry,
		"has committed index %d, but the leader's log ends at %d", commit, n.last())
	if _, ok := m.(*HeartbeatReply); ok { // only after a heartbeat: answering other replies could loop
		n.send(AppendEntries{Header: n.replyTo(m), PrevIndex: n.last(), PrevTerm: n.lastTerm()})
	}
}
