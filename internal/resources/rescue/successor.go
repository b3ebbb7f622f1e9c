package rescue

import (
	"cmp"
	"math"
	"math/rand/v2"

	"example.com/raftactor/node"
)

// recoverLog turns a log into the log of a new group, in which member id is the only voter. The new
// group's id is derived from the id in the log's newest configuration.
func recoverLog(log node.Log, id node.ID) error {
	newest := log.Snapshot().Configuration
	entries, err := log.Configurations()
	if err == nil && len(entries) > 0 {
		newest, err = node.DecodeConfiguration(entries[len(entries)-1].Data)
	}
	if err != nil {
		return err
	}
	if err := preventReplay(log, id); err != nil {
		return err
	}
	return node.Recover(log, id, successorOf(newest.Group))
}

// preventReplay compacts the start of the log of a survivor whose state differed from the
// majority's (it is outvoted), so that members that join receive its snapshot. If they replayed the
// complete log, they would compute the former majority's state, and outvote the survivor again. Any
// other survivor keeps its log, because subscribers on any member may need it from the start.
// This matters only if the member does not jump (see package jump), because a jump replaces the
// log.
func preventReplay(log node.Log, id node.ID) error {
	const foundingEnd = 2 // the founders, and the first leader's entry
	if log.FirstIndex() > foundingEnd || log.Snapshot().Index < foundingEnd ||
		!isOutvoted(log, id) {
		return nil
	}
	return log.Compact(log.Snapshot(), foundingEnd)
}

// isOutvoted reports whether the log records that the member's state differed from the state of a
// majority. It does not change the log.
func isOutvoted(log node.Log, id node.ID) bool {
	n, err := node.New(node.Config{ID: id, Version: math.MaxUint32}, log)
	return err == nil && n.Outvoted().Index != 0
}

// successorOf returns a new group id. If old is not zero, the new id proves that the group descends
// from old.
func successorOf(old node.GroupID) node.GroupID {
	return cmp.Or(old, node.GroupID(rand.Uint64())).Successor(rand.Uint32())
}
