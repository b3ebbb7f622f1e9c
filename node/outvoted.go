package node

// Outvoted is the driver's verdict that this member's state machine has diverged from a majority of
// the voters. The zero value clears the verdict.
//
// The driver of an outvoted member sends no snapshots, so others can catch up only from its log.
// The node therefore removes entries only for an urgent [RequestCompaction]. A restart does not
// correct a state, so a [MemoLog] keeps the verdict, until [Recover] founds a new group.
type Outvoted struct {
	// Index is the index at which the states were compared, or the last index of the compared block
	// of results.
	Index Index
	// ByResults reports that only results were compared. Checksum is then the majority's checksum.
	// Only a memo that release 0.6 has stored contains such a verdict.
	ByResults bool
	Checksum  uint32
}

// Outvoted returns the current verdict, which may date from before a restart, or the zero value.
func (n *Node) Outvoted() Outvoted { return n.outvoted }

func (n *Node) setOutvoted(verdict Outvoted) {
	if verdict != n.outvoted {
		n.outvoted = verdict
		n.saveMemo()
	}
}
