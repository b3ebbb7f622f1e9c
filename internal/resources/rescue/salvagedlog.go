package rescue

import (
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"

	"example.com/raftactor/node"
)

// A SalvagedLog is the newest log that a [Salvage] can prove to be contiguous. It is valid until
// the Salvage is closed.
type SalvagedLog struct {
	// Snapshot is the index of the log's snapshot, or zero. Last is the index of its last entry.
	// Newest is the index of the newest entry that any record names.
	Snapshot, Last, Newest node.Index

	salvage *Salvage
	entries []node.Entry
}

// Log combines the data that was read. It returns an error if that is too little for a group.
func (s *Salvage) Log() (*SalvagedLog, error) {
	entries := s.newestLog()
	last := s.base.index + node.Index(len(entries))
	if last <= 1 { // the first entry only lists the founders
		return nil, fmt.Errorf("the directories have neither an intact snapshot of the group %q "+
			"nor the start of its log: name more directories, or restore a backup", s.group)
	}
	return &SalvagedLog{
		Snapshot: s.base.index, Last: last, Newest: s.newest.index,
		salvage: s, entries: entries,
	}, nil
}

// newestLog returns the newest log that provably continues the snapshot. Taking the entry with the
// highest term at each index would be wrong: an entry of an older term can replace one of a newer
// term (figure 3.7).
func (s *Salvage) newestLog() (entries []node.Entry) {
	before := func(id entryID) entryID {
		if term, ok := s.previous[id]; ok {
			return entryID{id.index - 1, term}
		}
		return entryID{id.index - 1, id.term} // the same leader has appended both entries
	}
	last, connected := s.base, map[entryID]bool{s.base: true}
	for _, id := range slices.SortedFunc(maps.Keys(s.entries), compareIDs) {
		if connected[before(id)] {
			last, connected[id] = id, true
		}
	}
	// A later leader has entries that do not connect to this log, and may have replaced its
	// uncommitted entries. Keep only the committed ones.
	if last.term < s.newest.term {
		last = s.base
		for id := range s.committed {
			if connected[id] && id.index > last.index {
				last = id
			}
		}
	}
	for id := last; id != s.base; id = before(id) {
		entries = append(entries, s.entries[id])
	}
	slices.Reverse(entries)
	return entries
}

// write writes the salvaged snapshot and entries to an empty member. Only the last write makes the
// member a voter of a group.
func (s *Salvage) write(m node.Storage, id node.ID, entries []node.Entry) error {
	log := m.Log()
	err := log.SetHardState(node.HardState{Term: max(s.newest.term, s.base.term)})
	if err == nil && s.snapshot != nil {
		err = installSnapshot(m, s.snapshot.Meta, func(w io.Writer) error {
			return copyStored(w, s.snapshot)
		})
	}
	for part := range slices.Chunk(entries, 256) { // the size of a batch is limited
		if err == nil {
			err = errors.Join(log.Append(part), Commit(m))
		}
	}
	if err != nil {
		return err
	}
	return errors.Join(log.SetFounders(node.Voters(id)), recoverLog(log, id))
}
