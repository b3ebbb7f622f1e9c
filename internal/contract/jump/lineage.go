package jump

import (
	"slices"

	"example.com/raftactor/node"
)

// A Lineage lists the configurations of a log, oldest first. It begins with the snapshot's
// configuration, which may be zero.
type Lineage []Change

// A Change is a configuration, with the index and the term from which the log has it.
type Change struct {
	node.Configuration
	Index node.Index
	Term  node.Term
}

// LineageOf returns the lineage of a log whose record is r. If the log's snapshot is the jump after
// a recovery, the lineage begins with the predecessor, as it did before the jump.
func LineageOf(log node.Log, r Record) (l Lineage) {
	snapshot := log.Snapshot()
	if r.To != 0 && r.To == snapshot.Index && !r.IsRestore {
		l = Lineage{{Configuration: r.Predecessor}}
	}
	l = append(l, Change{snapshot.Configuration, snapshot.Index, snapshot.Term})
	entries, _ := log.Configurations() // the member's start reports any error
	for _, e := range entries {
		c, _ := node.DecodeConfiguration(e.Data)
		l = append(l, Change{c, e.Index, e.Term})
	}
	return l
}

// Predecessor returns the last configuration of the group from which a log was recovered. It
// returns the zero value once the log has a command or a second member. After several recoveries
// without a command between them, it describes the group before the first.
func (l Lineage) Predecessor(log node.Log) (old node.Configuration) {
	for k, after := range slices.Backward(l[1:]) {
		if len(after.Members) > 1 {
			break
		}
		// Each start of the member adds one term with one empty entry. Any entries beyond these and
		// the configurations are commands.
		starts, changes := uint64(log.HardState().Term-after.Term), uint64(len(l)-k-2)
		isUnused := uint64(log.LastIndex()-after.Index) <= starts+changes
		if before := l[k]; isUnused && before.Group != 0 && before.Group != after.Group {
			old = before.Configuration
		}
	}
	return old
}
