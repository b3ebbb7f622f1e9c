package node

// probeBytesMax limits the entry in a probe, since most probes are rejected.
const probeBytesMax = 4 << 10

// replicateTo sends entries until the peer has all, or until too many are in flight (§10.2.1).
func (n *Node) replicateTo(p *progress) {
	for !n.isPaused(p) {
		if !n.sendNext(p) {
			return
		}
	}
}

// sendNext sends one message, and reports whether there may be more to send.
func (n *Node) sendNext(p *progress) bool {
	prevTerm, ok := n.term(p.next - 1)
	if !ok {
		n.startSnapshot(p)
		return false
	}
	if p.state == probing {
		n.sendProbe(p, prevTerm)
		return false
	}
	if p.next > n.last() || p.readPending {
		return false
	}
	entries, err := n.log.Entries(p.next, n.last()+1, n.cfg.MessageBytesMax)
	if err == ErrNotInMemory { //nolint:errorlint // documented to be returned as it is
		p.readPending = true
		emit(n, ReadEntries{
			Requester: p.id, Lo: p.next, Hi: n.last() + 1, BytesMax: n.cfg.MessageBytesMax,
		})
		return false
	}
	if err != nil {
		n.fail("reading entries to send", err)
		return false
	}
	n.sendEntries(p, prevTerm, entries)
	return true
}

func (n *Node) sendEntries(p *progress, prevTerm Term, entries []Entry) {
	n.sendAppend(p, prevTerm, entries)
	p.next += Index(len(entries))
	p.inflights.add(p.next-1, EntriesBytes(entries))
}

// sendAppend sends entries from next on.
func (n *Node) sendAppend(p *progress, prevTerm Term, entries []Entry) {
	p.commitSent = max(p.commitSent, min(n.commit, p.next-1+Index(len(entries))))
	send(n, AppendEntries{
		Header: n.header(p.id, p.incarnation), PrevIndex: p.next - 1, PrevTerm: prevTerm,
		Entries: entries, Commit: n.commit,
	})
}

// sendProbe checks whether the logs match at next-1. It includes the next entry if that is small
// and in memory.
func (n *Node) sendProbe(p *progress, prevTerm Term) {
	var entries []Entry
	if p.next <= n.last() {
		found, err := n.log.Entries(p.next, p.next+1, probeBytesMax)
		switch {
		case err == ErrNotInMemory: //nolint:errorlint // documented to be returned as it is
		case err != nil:
			n.fail("reading an entry to send", err)
			return
		case found[0].bytes() <= probeBytesMax:
			entries = found
		}
	}
	n.sendAppend(p, prevTerm, entries)
	p.paused = true
}

// sendEmptyAppend checks whether a follower has received all entries in flight. The follower
// replies with a rejection if some were lost, and otherwise after they are durable.
func (n *Node) sendEmptyAppend(p *progress) {
	prevTerm, ok := n.term(p.next - 1)
	if !ok {
		n.startSnapshot(p) // the entries in flight are compacted, so they cannot be sent again
		return
	}
	n.sendAppend(p, prevTerm, nil)
}

// broadcastCommit sends the commit index to the members that have the committed entries.
func (n *Node) broadcastCommit() {
	if n.leaderState == nil {
		return
	}
	for _, p := range n.leaderState.peers {
		if commit := min(n.commit, p.match); commit > p.commitSent {
			p.commitSent = commit
			send(n, Heartbeat{
				Header: n.header(p.id, p.incarnation), Commit: commit, Match: p.match,
			})
		}
	}
}

func (n *Node) handleAppendEntriesReply(p *progress, m *AppendEntriesReply) {
	if m.Success {
		n.onAcknowledged(p, m.Match)
		return
	}
	late := m.Rejected <= p.match || m.Rejected >= p.next ||
		(p.state == probing && m.Rejected+1 != p.next)
	if !late && p.state != snapshotting {
		p.enter(probing, n.nextIndexAfterRejection(m))
		n.replicateTo(p)
	}
}

// onAcknowledged records that a member's log is durable up to match.
func (n *Node) onAcknowledged(p *progress, match Index) {
	p.inflights.ackTo(match)
	p.match = max(p.match, match)
	p.next = max(p.next, p.match+1)
	if p.state != replicating && p.match+1 >= n.log.FirstIndex() {
		p.enter(replicating, 0)
	}
	n.advanceCommit()
	n.replicateTo(p)
	n.broadcastCommit()
	if n.transfer.target == p.id && !n.transfer.sent {
		n.sendTimeoutNow()
	}
}

// nextIndexAfterRejection returns the highest index before which the logs may match. The hint
// excludes the follower's entries with higher terms than requested. This leader's entries with
// higher terms than the hint cannot match either.
func (n *Node) nextIndexAfterRejection(m *AppendEntriesReply) Index {
	hint := min(m.HintIndex, m.Rejected-1)
	if hint+1 < n.log.FirstIndex() {
		return hint + 1
	}
	agree, term := n.lastIndexWithTermAtMost(hint, m.HintTerm)
	if term > m.HintTerm {
		return agree // the logs differ before the first entry, so the follower needs a snapshot
	}
	return agree + 1
}

// entriesRead sends entries that the driver has read, if the member still needs them.
func (n *Node) entriesRead(e *EntriesRead) {
	if e.Requester == n.id {
		n.applyRead(e)
		return
	}
	p := n.leaderState.progress(e.Requester)
	if p == nil || !p.readPending {
		return
	}
	p.readPending = false
	if p.state != replicating || n.isPaused(p) {
		return
	}
	if prevTerm, held := n.term(p.next - 1); held && e.Lo == p.next {
		if len(e.Entries) == 0 {
			return // the next sign of life starts another attempt
		}
		if n.matchesLog(e) {
			n.sendEntries(p, prevTerm, e.Entries)
		}
	}
	n.replicateTo(p)
}

// matchesLog reports whether the log still contains the entries. The last one does not prove it:
// the log may have changed during the read, so that only the first ones are old.
func (n *Node) matchesLog(e *EntriesRead) bool {
	for i := range e.Entries {
		entry := &e.Entries[i]
		term, ok := n.term(entry.Index)
		if !ok || entry.Index != e.Lo+Index(i) || entry.Term != term {
			return false
		}
	}
	return len(e.Entries) > 0
}

// unreachable stops sending entries to a peer that does not receive them. After its next sign of
// life, the leader sends a probe.
func (n *Node) unreachable(id ID) {
	switch {
	case n.role == Leader:
		n.endPause()
	case id == n.leader: // its heartbeats may be lost
		n.election.elapsed = max(n.election.elapsed, 0)
	}
	if p := n.leaderState.progress(id); p != nil && p.state == replicating {
		p.enter(probing, 0)
		p.paused = true
	}
}

// advanceCommit commits the entries that are durable on a majority of voters, if one of them is
// from this term (§3.6.2). The leader counts its own durable entries, but only while it is a
// voter.
func (n *Node) advanceCommit() {
	reached := Index(n.members.voters.quorumValue(func(id ID) uint64 {
		if id == n.id {
			return uint64(n.disk.durable)
		}
		return uint64(n.leaderState.progress(id).match)
	}))
	if reached <= n.commit || reached < n.leaderState.firstIndex {
		return
	}
	n.commit = reached
	n.confirmNextReads()
}

// replicationState is how the leader sends entries to a member.
type replicationState string

const (
	// probing: the leader does not know where the logs match. It sends one message, then waits for
	// the reply.
	probing replicationState = "probe"
	// replicating: the member is up to date. The leader sends entries without waiting for replies,
	// up to the limits of inflights.
	replicating replicationState = "replicate"
	// snapshotting: the member needs compacted entries, and is receiving a snapshot.
	snapshotting replicationState = "snapshot"
)

// progress is the leader's view of one member.
type progress struct {
	id    ID
	state replicationState
	// match is the highest index that is durable on the member. Invariant: match < next.
	match Index
	// next is the index of the next entry to send.
	next Index
	// paused reports that a probe is in flight. The next one waits for a reply or another sign of
	// life.
	paused bool
	// snapshot is the index of the snapshot that the member is receiving, in state snapshotting.
	snapshot Index
	// inflights are the messages with entries in flight to the member.
	inflights inflights

	// commitSent is the highest commit index that the leader has sent to the member. commitAcked is
	// the highest one that the member has reported.
	commitSent, commitAcked Index
	// lastContact is the leader's clock when it last heard from the member, or when its term or the
	// membership began. recentlyActive reports that it has heard from the member since.
	lastContact    uint64
	recentlyActive bool
	// round is the highest heartbeat round that the member has confirmed.
	round uint64
	// version is the version of the member's machine, or zero before its first reply.
	version uint32
	// nextCheck is the earliest time of the next check for lost messages.
	nextCheck uint64
	// readPending reports that a ReadEntries for the member is in progress.
	readPending bool
	// incarnation is the expected incarnation of the member, or was when the member was removed.
	incarnation Incarnation
	// removedAt is the index of the configuration that removed the member, or zero.
	removedAt Index
	// memberUntil is the leader's clock before the removal was committed.
	memberUntil uint64
}

// enter begins a state. The next entry to send is next, but at least the one after match.
func (p *progress) enter(state replicationState, next Index) {
	p.state, p.paused, p.inflights = state, false, inflights{}
	p.next = max(next, p.match+1)
}

// isPaused reports whether the leader may not send entries now.
func (n *Node) isPaused(p *progress) bool {
	switch p.state {
	case probing:
		return p.paused
	case replicating:
		return p.inflights.runs.count >= n.cfg.InflightMessagesMax ||
			p.inflights.bytes >= n.cfg.InflightBytesMax
	default:
		return true
	}
}

// An inflight is a run of entries in flight: in a message, until the entries are committed, or
// until the machine has applied them.
type inflight struct {
	last  Index
	bytes int
}

// inflights are runs of entries in flight, oldest first. bytes is their sum.
type inflights struct {
	runs  ring[inflight]
	bytes int
}

func (f *inflights) add(last Index, bytes int) {
	f.runs.push(inflight{last: last, bytes: bytes})
	f.bytes += bytes
}

// ackTo removes the runs that end at or before last.
func (f *inflights) ackTo(last Index) {
	for f.runs.count > 0 && f.runs.at(0).last <= last {
		f.bytes -= f.runs.pop().bytes
	}
}

// handleAppendEntries makes this log match the leader's (§3.5). checkMessage has checked that the
// message is from the leader of this term, and that it contradicts no committed entry.
func (n *Node) handleAppendEntries(m *AppendEntries) {
	if m.PrevIndex > n.commit {
		if term, ok := n.term(m.PrevIndex); !ok || term != m.PrevTerm {
			n.rejectAppend(m)
			return
		}
	}
	match := max(n.commit, m.PrevIndex+Index(len(m.Entries)))
	if m.PrevIndex+Index(len(m.Entries)) > n.commit {
		n.appendFrom(m.Entries)
	}
	n.commit = max(n.commit, min(m.Commit, match))
	sendAfterSync(n, AppendEntriesReply{
		Header: n.replyTo(m), Success: true, Match: match, Commit: n.commit,
	})
}

// appendFrom appends the entries that are missing. It removes existing entries only from the first
// one that differs, because the message may be late (§3.5).
func (n *Node) appendFrom(entries []Entry) {
	for i := range entries {
		e := &entries[i]
		if e.Index <= n.commit {
			continue
		}
		if e.Index > n.last() {
			n.appendEntries(entries[i:])
			return
		}
		term, ok := n.term(e.Index)
		if !ok {
			return // the log cannot be read
		}
		if term != e.Term {
			n.truncate(e.Index)
			n.appendEntries(entries[i:])
			return
		}
	}
}

func (n *Node) rejectAppend(m *AppendEntries) {
	hint, term := n.lastIndexWithTermAtMost(m.PrevIndex-1, m.PrevTerm)
	if hint < n.commit { // committed entries match in any case
		hint = n.commit
		term, _ = n.term(hint)
	}
	send(n, AppendEntriesReply{
		Header: n.replyTo(m), Rejected: m.PrevIndex, Commit: n.commit,
		HintIndex: hint, HintTerm: term,
	})
}

// handleHeartbeat confirms the leader. The reply depends on the term only, so it waits until the
// term is durable, but not for entries.
func (n *Node) handleHeartbeat(m *Heartbeat) {
	n.commit = max(n.commit, m.Commit)
	n.election.elapsed = -int(min(m.Pause, pauseMax))
	if m.Round == 0 {
		return
	}
	reply := HeartbeatReply{
		Header: n.replyTo(m), Round: m.Round, Commit: n.commit, Version: n.cfg.Version,
	}
	if n.disk.hardSeq > n.disk.synced {
		sendAfterSync(n, reply)
		return
	}
	send(n, reply)
}
