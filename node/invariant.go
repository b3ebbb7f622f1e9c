package node

import "fmt"

// invariantFailed panics. Every later Step returns the same error.
func (n *Node) invariantFailed(format string, args ...any) {
	err := &InvariantError{
		ID: n.id, Role: n.role, Term: n.hardState.Term, Commit: n.commit,
		Detail: fmt.Sprintf(format, args...),
	}
	n.err = err
	panic(err)
}

// monotonicState contains values of the last step that must not decrease.
type monotonicState struct {
	term            Term
	vote            ID
	commit, applied Index
}

// checkMonotonic checks, after every step, the values that must not decrease.
func (n *Node) checkMonotonic() {
	last := n.lastState
	now := monotonicState{
		term: n.hardState.Term, vote: n.hardState.Vote, commit: n.commit, applied: n.applied,
	}
	if now.term < last.term || now.commit < last.commit || now.applied < last.applied ||
		n.applied > n.applicable() || n.commit > n.last() ||
		(now.term == last.term && last.vote != None && now.vote != last.vote) {
		n.invariantFailed("state %+v after %+v, durable %d, last %d",
			now, last, n.disk.durable, n.last())
	}
	n.lastState = now
}

// require panics unless holds is true. Its arguments allocate, so only builds with invariant checks
// call it in every step.
func (n *Node) require(holds bool, format string, args ...any) {
	if !holds {
		n.invariantFailed(format, args...)
	}
}

// checkInvariants checks conditions that must hold between steps.
func (n *Node) checkInvariants() {
	n.require((n.leaderState != nil) == (n.role == Leader), "leader state in the wrong role")
	n.require(n.role != Leader || n.leader == n.id, "leader that follows %d", n.leader)
	n.require(n.hardState.Term >= n.lastTerm(), "last entry has term %d", n.lastTerm())
	n.require(n.log.HardState() == n.hardState, "hard state: log %+v, node %+v",
		n.log.HardState(), n.hardState)
	n.require(n.disk.durable <= n.last(), "durable up to %d, last %d", n.disk.durable, n.last())
	n.require(n.disk.synced <= n.disk.seq, "synced %d of %d", n.disk.synced, n.disk.seq)
	m, available := &n.machine, n.applicable()
	n.checkInflights("machine", &m.inflights, m.applied)
	n.require(m.applied <= n.applied, "machine has applied %d of %d", m.applied, n.applied)
	n.require(n.applied == available || n.readingForApply || m.throttled,
		"machine has received %d, but %d are available", n.applied, available)
	if n.leaderState == nil {
		return
	}
	n.checkInflights("proposed", &n.leaderState.proposed, min(n.applied, n.disk.durable))
	for _, p := range n.leaderState.peers {
		n.require(p.match < p.next && p.next <= n.last()+1, "member %d: match %d, next %d, last %d",
			p.id, p.match, p.next, n.last())
		n.checkInflights("member", &p.inflights, p.match)
	}
}

// checkInflights checks the sum and the order of the runs, which must all end after index done.
func (n *Node) checkInflights(name string, f *inflights, done Index) {
	bytes, last := 0, done
	for i := range f.runs.count {
		run := f.runs.at(i)
		if run.last <= last {
			n.invariantFailed("%s: run ends at %d after %d", name, run.last, last)
		}
		bytes, last = bytes+run.bytes, run.last
	}
	n.require(bytes == f.bytes, "%s: %d bytes, counted %d", name, bytes, f.bytes)
}
