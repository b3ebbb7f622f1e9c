package main

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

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

// A salvage is the intact data of a group in several directories, which may all be damaged.
type salvage struct {
	group    string
	snapshot *persist.Backup // the newest intact one, or nil
	base     entryID         // of the snapshot
	// entries are those after the snapshot, including truncated ones.
	entries map[entryID]node.Entry
	// previous has the term of the entry before, if a log has both without damage between them.
	previous  map[entryID]node.Term
	committed map[entryID]bool
	newest    entryID         // the newest entry that any record names
	groups    map[string]bool // all that the directories name
	unnamed   int             // the number of entries of unknown groups
}

// salvage founds a group in a new directory. It only reads the others.
func (c *recoverCommand) salvage(out *printer) error {
	if names, _ := os.ReadDir(c.Into); len(names) > 0 {
		return fmt.Errorf("%s is not empty: choose a new directory", c.Into)
	}
	s := &salvage{
		group: c.Group, entries: map[entryID]node.Entry{}, previous: map[entryID]node.Term{},
		committed: map[entryID]bool{}, groups: map[string]bool{},
	}
	defer s.closeSnapshot()
	dirs := withFormerFiles(c.Dirs)
	survivors := make([]survivor, len(dirs))
	for i, dir := range dirs {
		v := &survivors[i]
		v.dir = dir
		if err := errors.Join(s.readSnapshots(v), s.readLog(v)); err != nil {
			return err
		}
		out.line("%s: snapshot at %d, last intact entry %d", dir, v.Snapshot, v.Last)
	}
	if err := checkGroupIDs(survivors); err != nil {
		return err
	}
	entries := s.newestLog()
	last := s.base.index + node.Index(len(entries))
	if last <= 1 && len(s.groups) > 0 && !s.groups[c.Group] {
		return fmt.Errorf("the directories have no group %q; they have the groups: %s", c.Group,
			strings.Join(slices.Sorted(maps.Keys(s.groups)), ", "))
	}
	if last <= 1 { // the first entry only has the founders
		return fmt.Errorf("the directories have neither an intact snapshot of the group %q nor "+
			"the start of its log: name more directories, or restore a backup", c.Group)
	}
	s.describe(out, last)
	if !c.Yes {
		out.line("\nNothing has been changed. To found the group, repeat the command with -yes.")
		return nil
	}
	id := node.ID(1)
	if k := slices.IndexFunc(survivors, func(v survivor) bool { return v.ID != 0 }); k >= 0 {
		id = survivors[k].ID
	}
	err := createMember(c.Into, c.Group, id, func(m node.Storage) error {
		return s.write(m, id, entries)
	})
	if err != nil {
		return err
	}
	out.line("\nMember %d in %s is the only member of the new group.\n\nNext steps:\n1. Start "+
		"member %[1]d with its certificate, with Options.Dir, ID and Address, and without "+
		"Founders or Join.", id, c.Into)
	var old node.Configuration
	for _, v := range survivors {
		old.Members = append(old.Members, v.Configuration.Members...)
	}
	out.describeJoining(id, old)
	return nil
}

// withFormerFiles adds the former files of repaired directories, which may have the only copy of
// the newest entries.
func withFormerFiles(dirs []string) (all []string) {
	for _, dir := range dirs {
		all = append(all, dir)
		if _, err := os.Stat(filepath.Join(dir, persist.RepairedFile)); err == nil {
			former, _ := filepath.Glob(filepath.Join(escape(dir), "old-*")) // the pattern is valid
			all = append(all, former...)
		}
	}
	return all
}

func (s *salvage) describe(out *printer, last node.Index) {
	out.line("Entries up to %d are intact, %d of them in a snapshot. The last ones may never "+
		"have been acknowledged.", last, s.base.index)
	if s.newest.index > last {
		out.line("Entries %d to %d are LOST: entry %[1]d is damaged or in doubt in all "+
			"directories.", last+1, s.newest.index)
	}
	out.line("Entries after %d are missing, if only other members or damaged parts had any.",
		max(last, s.newest.index))
	if s.unnamed > 0 {
		out.line("Entries that are ignored because the name of their group is damaged: %d.",
			s.unnamed)
	}
}

func (s *salvage) closeSnapshot() {
	if s.snapshot != nil {
		s.snapshot.Close()
	}
}

// readSnapshots keeps the newest intact snapshot.
func (s *salvage) readSnapshots(v *survivor) error {
	files, _ := filepath.Glob(escape(filepath.Join(v.dir, "snapshots", s.group)) + "-*.snap")
	for _, file := range files {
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
		s.closeSnapshot()
		s.snapshot, s.base = b, entryID{b.Meta.Index, b.Meta.Term}
	}
	return nil
}

// readLog adds the intact records of a directory.
func (s *salvage) readLog(v *survivor) error {
	names, deleted := map[node.Incarnation]persist.MemberName{}, map[node.Incarnation]bool{}
	err := persist.Salvage(v.dir, func() {}, func(r *persist.RecordInfo) error {
		names[r.Incarnation] = cmp.Or(r.Member, names[r.Incarnation])
		deleted[r.Incarnation] = r.Kind == "delete" // the last record of a member
		return nil
	})
	if err != nil {
		return err
	}
	// logs has the terms in the log of each member. A gap may hide a truncation, so it clears them.
	logs := map[node.Incarnation]map[node.Index]node.Term{}
	return persist.Salvage(v.dir, func() { clear(logs) }, func(r *persist.RecordInfo) error {
		name := names[r.Incarnation]
		if name.Group != "" {
			s.groups[name.Group] = true
		} else if r.Kind == "entry" {
			s.unnamed++
		}
		if name.Group != s.group || deleted[r.Incarnation] {
			return nil
		}
		if logs[r.Incarnation] == nil || r.Kind == "install" {
			logs[r.Incarnation] = map[node.Index]node.Term{0: 0}
		}
		v.MemberName = name
		return s.add(v, logs[r.Incarnation], r)
	})
}

// add adds a record of a member, whose log has these terms.
func (s *salvage) add(v *survivor, terms map[node.Index]node.Term, r *persist.RecordInfo) error {
	id, e := entryID{r.Index, r.Term}, r.Entry
	switch r.Kind {
	case "commit":
		s.committed[entryID{r.Index, terms[r.Index]}] = true
	case "entry", "install", "compact", "checkpoint":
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
			"the same name; name only those of one, or move it away", e.Index, v.dir)
	}
	e.Data = slices.Clone(e.Data)
	s.entries[id] = e
	if term, ok := terms[e.Index-1]; ok {
		s.previous[id] = term
	}
	return nil
}

// newestLog returns the newest log that provably continues the snapshot. The highest term at each
// index would be wrong: an entry of an older term can replace one of a newer term (figure 3.7).
func (s *salvage) newestLog() (entries []node.Entry) {
	before := func(id entryID) entryID {
		if term, ok := s.previous[id]; ok {
			return entryID{id.index - 1, term}
		}
		return entryID{id.index - 1, id.term} // if it exists, one leader has appended both
	}
	last, connected := s.base, map[entryID]bool{s.base: true}
	for _, id := range slices.SortedFunc(maps.Keys(s.entries), compareIDs) {
		if connected[before(id)] {
			last, connected[id] = id, true
		}
	}
	// A later leader, whose entries are not connected, may have replaced uncommitted entries.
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

// write fills an empty member. Only the last write makes it the voter of a group.
func (s *salvage) write(m node.Storage, id node.ID, entries []node.Entry) error {
	log := m.Log()
	err := log.SetHardState(node.HardState{Term: max(s.newest.term, s.base.term)})
	if err == nil && s.snapshot != nil {
		err = installSnapshot(m, s.snapshot.Meta, s.snapshot)
	}
	for part := range slices.Chunk(entries, 256) { // the size of a batch is limited
		if err == nil {
			err = errors.Join(log.Append(part), commit(m))
		}
	}
	if err != nil {
		return err
	}
	return errors.Join(log.SetFounders(node.Voters(id)), node.Recover(log, id, newGroupID()))
}
