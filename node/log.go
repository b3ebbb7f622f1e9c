package node

import "sort"

// A Log is the durable state of a member. Only the node's goroutine uses it.
//
// Reads see all writes at once. Writes are staged: they are durable after the driver's next sync,
// which [Synced] reports to the node. The writes of one step become durable together, and after
// those of earlier steps. An error is final: the node stops. When a node starts, the content of its
// Log must be durable.
//
// Entries are immutable, and so is the memory of a slice that [Log.Entries] has returned: it may be
// in flight to a peer, so later entries must not overwrite it.
//
// A wrapper around one of the library's logs must also implement [MemoLog].
type Log interface {
	// Incarnation returns the current incarnation of the storage. It is never zero.
	Incarnation() Incarnation
	// Start identifies this start of the storage. Its number is higher than that of every earlier
	// start, and durable before the node sees it. It is never zero.
	Start() Start
	// HardState returns the last hard state, or the zero value.
	HardState() HardState
	// Commit returns an earlier value of SetCommit, not necessarily the last.
	Commit() Index
	// Time returns at least the time of the last entry.
	Time() int64
	// Founders returns the configuration with which this member bootstrapped its group. It is the
	// zero value if the member joined the group.
	Founders() Configuration
	// Snapshot returns the newest snapshot, or the zero value.
	Snapshot() SnapshotMeta
	// FirstIndex returns the index of the first entry, or LastIndex()+1 if there is none. It is at
	// most Snapshot().Index+1.
	FirstIndex() Index
	// LastIndex returns the index of the last entry, or FirstIndex()-1 if there is none.
	LastIndex() Index
	// Term returns the term of an entry, even if the entry is not in memory, for FirstIndex()-1 <=
	// i <= LastIndex(). The term of index 0 is 0.
	Term(i Index) (Term, error)
	// Entries returns entries from the range [lo, hi), for FirstIndex() <= lo < hi <=
	// LastIndex()+1. It returns at least one entry, and may return fewer than requested. The result
	// exceeds bytesMax only if it is a single entry. Entries never waits for the disk: it returns
	// [ErrNotInMemory] instead.
	Entries(lo, hi Index, bytesMax int) ([]Entry, error)
	// Configurations returns the configuration entries after Snapshot().Index, in order.
	Configurations() ([]Entry, error)

	// Append appends entries. The log keeps their data, but not the slice.
	Append(entries []Entry) error
	// Truncate removes the entries from index from on.
	Truncate(from Index) error
	// SetHardState replaces the hard state.
	SetHardState(s HardState) error
	// SetCommit records the commit index. Unlike the staged writes, it needs no sync: the value
	// becomes durable with the next writes, or soon after the last one. It never decreases, and is
	// at most LastIndex.
	SetCommit(i Index)
	// SetIncarnation gives the storage a new incarnation.
	SetIncarnation(i Incarnation) error
	// SetFounders records the configuration with which this member bootstraps its group.
	SetFounders(c Configuration) error
	// Compact makes meta the snapshot, and removes the entries up to and including through, which
	// is at most meta.Index. meta may be the current snapshot.
	Compact(meta SnapshotMeta, through Index) error
	// Install makes meta the snapshot, and removes all entries. The next entry has index
	// meta.Index+1.
	Install(meta SnapshotMeta) error
}

// last returns the index of the last entry.
func (n *Node) last() Index { return n.log.LastIndex() }

// term returns the term of entry i, which must be in the log or directly precede its first entry.
// Otherwise ok is false.
func (n *Node) term(i Index) (term Term, ok bool) {
	if i+1 < n.log.FirstIndex() || i > n.last() {
		return 0, false
	}
	term, err := n.log.Term(i)
	if err != nil {
		n.fail("reading the term of an entry", err)
	}
	return term, err == nil
}

// lastTerm returns the term of the last entry.
func (n *Node) lastTerm() Term {
	term, _ := n.term(n.last())
	return term
}

// lastIndexWithTermAtMost returns the highest index up to i whose term is at most term, and its
// term. If there is none, it returns the index before the first entry.
func (n *Node) lastIndexWithTermAtMost(i Index, term Term) (Index, Term) {
	before := n.log.FirstIndex() - 1
	i = max(min(i, n.last()), before)
	// Terms never decrease.
	after := sort.Search(int(i-before), func(k int) bool {
		t, _ := n.term(before + 1 + Index(k))
		return t > term
	})
	t, _ := n.term(before + Index(after))
	return before + Index(after), t
}
