package node

// Outvoted is the driver's verdict that a majority of the voters contradicts this member's state
// machine. The zero value ends it.
//
// The driver of such a member sends no snapshots, so others can catch up only from its log. The
// node therefore removes entries only for an urgent [RequestCompaction]. A restart does not correct
// a state, so a [MemoLog] keeps the verdict, until [Recover] founds a new group.
type Outvoted struct {
	// Index is that of the state, or the last one of the block of results.
	Index Index
	// ByResults reports that only results were compared. Checksum is then that of the majority.
	// Only release 0.6 gives such a verdict.
	ByResults bool
	Checksum  uint32
}

// Outvoted returns the present verdict, which may be from before the start, or zero.
func (n *Node) Outvoted() Outvoted { return n.outvoted }

func (n *Node) setOutvoted(verdict Outvoted) {
	if verdict != n.outvoted {
		n.outvoted = verdict
		n.saveMemo()
	}
}
