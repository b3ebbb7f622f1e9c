package persist

import (
	"fmt"
	"slices"

	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/format"
)

// A logState is the state of a log apart from its entries. A member has two: the durable one, and
// the one with the staged records.
type logState struct {
	incarnation node.Incarnation
	founders    node.Configuration
	memo        []byte
	hard        node.HardState
	commit      node.Index
	snapshot    node.SnapshotMeta
	// time is at least the timestamp of the snapshot and of every entry.
	time int64
	// compactedIndex and compactedTerm identify the last released entry.
	compactedIndex node.Index
	compactedTerm  node.Term
	// last is the index of the last entry.
	last node.Index
	// configurations are the configuration entries after the snapshot.
	configurations []node.Entry
}

func (s *logState) String() string {
	return fmt.Sprintf("the log has entries %d to %d, a snapshot at %d and commit index %d",
		s.compactedIndex+1, s.last, s.snapshot.Index, s.commit)
}

func (s *logState) truncate(from node.Index) error {
	if from <= max(s.compactedIndex, s.snapshot.Index, s.commit) || from > s.last {
		return fmt.Errorf("truncating from %d: %v", from, s)
	}
	s.last = from - 1
	truncated := func(e node.Entry) bool { return e.Index >= from }
	s.configurations = slices.DeleteFunc(s.configurations, truncated)
	return nil
}

func (s *logState) compact(c format.Compaction) error {
	if c.Through < s.compactedIndex || c.Through > c.Snapshot.Index || c.Snapshot.Index > s.last {
		return fmt.Errorf("compacting %d, snapshot at %d: %v", c.Through, c.Snapshot.Index, s)
	}
	s.setSnapshot(c.Snapshot)
	s.compactedIndex, s.compactedTerm = c.Through, c.ThroughTerm
	return nil
}

func (s *logState) install(meta node.SnapshotMeta) error {
	if meta.Index < max(s.snapshot.Index, s.commit) {
		return fmt.Errorf("installing a snapshot at %d: %v", meta.Index, s)
	}
	s.setSnapshot(meta)
	s.configurations = nil
	s.compactedIndex, s.compactedTerm, s.last = meta.Index, meta.Term, meta.Index
	return nil
}

func (s *logState) setSnapshot(meta node.SnapshotMeta) {
	s.snapshot, s.time = meta, max(s.time, meta.Time)
	covered := func(e node.Entry) bool { return e.Index <= meta.Index }
	s.configurations = slices.DeleteFunc(s.configurations, covered)
}
