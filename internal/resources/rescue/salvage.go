package rescue

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"example.com/raftactor/node"
	"example.com/raftactor/persist"
)

// An entryID identifies an entry and all entries before it, in every log of a group (§3.5).
type entryID struct {
	index node.Index
	term  node.Term
}

// compareIDs orders the ends of logs as an election does.
func compareIDs(a, b entryID) int {
	return cmp.Or(cmp.Compare(a.term, b.term), cmp.Compare(a.index, b.index))
}

// A Salvage is the intact data of a group in several directories, which may all be damaged.
// It combines the newest intact snapshot with the entries that are intact in any directory,
// including the files that a repair has moved aside. It ends before the first entry that is
// corrupted everywhere, or that a later leader may have replaced.
type Salvage struct {
	group    string
	snapshot *persist.Backup // the newest intact one, or nil
	base     entryID         // the last entry that the snapshot covers
	// entries are those after the snapshot, including truncated ones.
	entries map[entryID]node.Entry
	// previous maps an entry to the term of the entry before it, if some log contains both without
	// damage between them.
	previous  map[entryID]node.Term
	committed map[entryID]bool
	newest    entryID // the newest entry that any record names
}

// NewSalvage returns an empty salvage. The caller closes it.
func NewSalvage(group string) *Salvage {
	return &Salvage{
		group: group, entries: map[entryID]node.Entry{}, previous: map[entryID]node.Term{},
		committed: map[entryID]bool{},
	}
}

// Close closes the snapshot that the salvage has chosen.
func (s *Salvage) Close() {
	if s.snapshot != nil {
		s.snapshot.Close()
	}
}

// readSnapshots keeps the newest intact snapshot.
func (s *Salvage) readSnapshots(v *Survivor, ignored AbandonedMembers) error {
	files, _ := filepath.Glob(Escape(filepath.Join(v.Dir, "snapshots", s.group)) + "-*.snap")
	for _, file := range files {
		if ignored.hasSnapshot(v.Dir, file) {
			continue
		}
		b, err := persist.OpenBackup(file)
		if errors.Is(err, persist.ErrDamaged) {
			continue
		} else if err != nil {
			return err
		}
		if b.Group == s.group && b.Meta.Index > v.Snapshot {
			v.Snapshot, v.Configuration = b.Meta.Index, b.Meta.Configuration
		}
		if b.Group != s.group || b.Meta.Index <= s.base.index {
			b.Close()
			continue
		}
		s.Close()
		s.snapshot, s.base = b, entryID{b.Meta.Index, b.Meta.Term}
	}
	return nil
}

// owners maps the incarnations in a directory's log to their members, as far as the intact records
// show.
type owners struct {
	names     map[node.Incarnation]persist.MemberName
	deleted   map[node.Incarnation]bool
	abandoned AbandonedMembers
}

func readOwners(dir string) (owners, error) {
	o := owners{
		names: map[node.Incarnation]persist.MemberName{}, deleted: map[node.Incarnation]bool{},
	}
	logged := map[node.Incarnation]node.GroupID{}
	err := persist.Salvage(dir, func() {}, func(r *persist.RecordInfo) error {
		o.names[r.Incarnation] = cmp.Or(r.Member, o.names[r.Incarnation])
		o.deleted[r.Incarnation] = r.Kind == "delete" // a member's last record decides
		if r.Entry.Kind == node.EntryConfiguration {
			c, _ := node.DecodeConfiguration(r.Entry.Data) // a member has validated it
			logged[r.Incarnation] = c.Group
		}
		return nil
	})
	groups := map[persist.MemberName]node.GroupID{}
	for incarnation, name := range o.names {
		if name.Group != "" && !o.deleted[incarnation] {
			groups[name] = logged[incarnation]
		}
	}
	o.abandoned = findAbandoned(dir, groups)
	return o, err
}

// readLog adds each record in the log of dir to the salvage of its group, if salvageOf returns one.
// It returns the number of entries whose group is unknown.
func (o owners) readLog(
	dir string, salvageOf func(group string) (*Salvage, *Survivor),
) (unnamed int, err error) {
	// logs contains the terms of each member's entries, by index. A gap in the records may hide a
	// truncation, so each gap clears the map.
	logs := map[node.Incarnation]map[node.Index]node.Term{}
	err = persist.Salvage(dir, func() { clear(logs) }, func(r *persist.RecordInfo) error {
		name := o.names[r.Incarnation]
		if name.Group == "" && r.Kind == "entry" {
			unnamed++
		}
		s, v := salvageOf(name.Group)
		if s == nil || o.deleted[r.Incarnation] || o.abandoned.Has(name) {
			return nil
		}
		if logs[r.Incarnation] == nil || r.Kind == "install" {
			logs[r.Incarnation] = map[node.Index]node.Term{0: 0}
		}
		v.MemberName = name
		return s.add(v, logs[r.Incarnation], r)
	})
	return unnamed, err
}

// namesEntry reports whether the index and the term in a record identify an entry.
func namesEntry(r *persist.RecordInfo) bool {
	return slices.Contains([]string{"entry", "install", "compact", "checkpoint"}, r.Kind)
}

// add adds a record of the member v. terms contains the terms of that member's entries so far, by
// index.
func (s *Salvage) add(v *Survivor, terms map[node.Index]node.Term, r *persist.RecordInfo) error {
	id, e := entryID{r.Index, r.Term}, r.Entry
	switch {
	case r.Kind == "commit":
		s.committed[entryID{r.Index, terms[r.Index]}] = true
	case namesEntry(r):
		terms[r.Index] = r.Term
		s.newest = slices.MaxFunc([]entryID{s.newest, id}, compareIDs)
	}
	if e.Kind == node.EntryConfiguration && e.Index > v.Snapshot {
		v.Configuration, _ = node.DecodeConfiguration(e.Data) // a member has validated it
	}
	if v.Last = cmp.Or(e.Index, v.Last); e.Index <= s.base.index {
		return nil
	}
	other, ok := s.entries[id]
	if ok && e.Index > 1 && (other.Time != e.Time || !bytes.Equal(other.Data, e.Data)) {
		return fmt.Errorf("entry %d differs in %s: the directories belong to different groups of "+
			"the same name; name only those of one, or move it away", e.Index, v.Dir)
	}
	e.Data = slices.Clone(e.Data)
	s.entries[id] = e
	if term, ok := terms[e.Index-1]; ok {
		s.previous[id] = term
	}
	return nil
}
