package rescue

import (
	"cmp"
	"math/rand/v2"

	"example.com/raftactor/node"
)

// recoverLog founds the successor of the group in the newest configuration of a log.
func recoverLog(log node.Log, id node.ID) error {
	newest := log.Snapshot().Configuration
	entries, err := log.Configurations()
	if err == nil && len(entries) > 0 {
		newest, err = node.DecodeConfiguration(entries[len(entries)-1].Data)
	}
	if err != nil {
		return err
	}
	if err := preventReplay(log); err != nil {
		return err
	}
	return node.Recover(log, id, successorOf(newest.Group))
}

// preventReplay makes the members that join get the survivor's snapshot. From a complete log, they
// would compute the state again, and with a faulty apply function outvote the survivor. It is
// enough to drop the entries of the founding, so the commands stay for subscribers.
func preventReplay(log node.Log) error {
	const foundingEnd = 2 // the founders, and the first leader's entry
	if log.FirstIndex() > foundingEnd || log.Snapshot().Index < foundingEnd {
		return nil
	}
	return log.Compact(log.Snapshot(), foundingEnd)
}

// successorOf returns a new id, which proves the descent from a group if that had an id.
func successorOf(old node.GroupID) node.GroupID {
	return cmp.Or(old, node.GroupID(rand.Uint64())).Successor(rand.Uint32())
}
