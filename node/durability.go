package node

import "slices"

// A syncTracker records which writes of the log are durable. All writes of a step share one
// sequence number.
type syncTracker struct {
	// seq is the newest sequence number, requested is the newest number that a Sync has requested,
	// and synced is the newest number whose writes are durable. If seq is higher than requested,
	// the current step has written to the log.
	seq, requested, synced uint64
	// durable is the highest index up to which the current log is durable.
	durable Index
	// pending are the steps whose writes are not durable, oldest first.
	pending ring[pendingSync]
	// hardSeq is the sequence number of the last write of the hard state.
	hardSeq uint64
	// stalled is the last reported state of the disk. stalledSince is the time of the write that
	// stalled it.
	stalled      bool
	stalledSince uint64
}

// A pendingSync describes the log after the writes of one step. A truncation lowers last, so that
// the completion of an old sync does not mark the replacing entries as durable.
type pendingSync struct {
	seq  uint64
	last Index
	// since is the node's clock at the time of the writes.
	since uint64
}

// endStep records the end of the log after this step, and reports whether the step has written to
// the log.
func (t *syncTracker) endStep(last Index, clock uint64) bool {
	if t.requested == t.seq {
		return false
	}
	t.requested = t.seq
	t.pending.push(pendingSync{seq: t.seq, last: last, since: clock})
	return true
}

// truncate records that the log was truncated after index last.
func (t *syncTracker) truncate(last Index) {
	t.durable = min(t.durable, last)
	for i := range t.pending.count {
		p := t.pending.at(i)
		p.last = min(p.last, last)
	}
}

// complete records that all writes up to seq are durable.
func (t *syncTracker) complete(seq uint64) {
	t.synced = max(t.synced, seq)
	for t.pending.count > 0 && t.pending.at(0).seq <= seq {
		t.durable = max(t.durable, t.pending.pop().last)
	}
}

// wrote records a write of the log, and reports whether it has succeeded. If it failed, Step
// returns the error and no actions, so the rest of the step does not matter.
func (n *Node) wrote(what string, err error) bool {
	n.disk.seq = n.disk.requested + 1
	if err != nil {
		n.fail("writing "+what, err)
	}
	return err == nil
}

func (n *Node) appendEntries(entries []Entry) {
	if !n.wrote("entries", n.log.Append(entries)) {
		return
	}
	n.time = max(n.time, entries[len(entries)-1].Time)
	if slices.ContainsFunc(entries, func(e Entry) bool { return e.Kind == EntryConfiguration }) {
		n.updateMembership()
	}
}

func (n *Node) truncate(from Index) {
	if from <= n.commit {
		n.invariantFailed("truncating from %d, which is committed", from)
	}
	if n.wrote("a truncation", n.log.Truncate(from)) {
		n.disk.truncate(from - 1)
		n.matched = min(n.matched, from-1)
		n.updateMembership()
	}
}

func (n *Node) persistHardState() {
	n.wrote("term and vote", n.log.SetHardState(n.hardState))
	n.disk.hardSeq = n.disk.seq
}

// synced handles a [Synced]: votes and entries that are durable now may decide an election or
// commit entries.
func (n *Node) synced(seq uint64) {
	if seq > n.disk.seq {
		n.invariantFailed("Synced %d: only %d was asked for", seq, n.disk.seq)
	}
	wasWritingVote := n.disk.hardSeq > n.disk.synced
	n.disk.complete(seq)
	if wasWritingVote && n.disk.hardSeq <= n.disk.synced {
		n.resumeCampaign()
	}
	switch n.role {
	case PreCandidate, Candidate:
		n.tallyVotes()
	case Leader:
		n.advanceCommit()
		n.broadcastCommit()
	}
}
