package rescue

import (
	"maps"
	"slices"

	"example.com/raftactor/internal/resources/tombstone"
	"example.com/raftactor/node"
	"example.com/raftactor/persist"
)

// Members returns the members of a store. The inspection of a damaged store may miss some, so in
// that case Members reads all intact records.
func Members(store *persist.Inspection) (members []Survivor, err error) {
	if !store.OK() {
		return readMembers(store.Dir)
	}
	return inspectedMembers(store), nil
}

func inspectedMembers(store *persist.Inspection) (members []Survivor) {
	for _, m := range store.Members {
		members = append(members, Survivor{MemberInfo: m, Dir: store.Dir})
	}
	return members
}

// FormerMembers returns the members in the former files of a repaired directory. current lists the
// members that the directory contains now. A former member is in replaced if a later group of the
// same name exists in the directory, for example because the group was recovered since. Otherwise
// it is in kept. Of two former groups, one counts as later only if their ids prove it, because an
// operator may have renamed their directories.
func FormerMembers(dir string, current []Survivor) (kept, replaced []Survivor, err error) {
	latest, later := map[string]node.GroupID{}, map[string][]node.GroupID{}
	for _, v := range current {
		latest[v.Group] = v.Configuration.Group
	}
	for _, former := range FormerFiles(dir) {
		members, err := readMembers(former)
		if err != nil {
			return nil, nil, err
		}
		for _, v := range members {
			id, now := v.Configuration.Group, latest[v.Group]
			succeeds := func(other node.GroupID) bool {
				return other == id.Successor(uint32(other>>32))
			}
			if id != 0 && id != now && (now != 0 || slices.ContainsFunc(later[v.Group], succeeds)) {
				replaced = append(replaced, v)
			} else {
				kept = append(kept, v)
			}
			later[v.Group] = append(later[v.Group], id)
		}
	}
	return kept, replaced, nil
}

// readMembers returns the members in a directory that may be damaged. For each member, it finds
// only the name, the configuration, and the newest entry that any record names. Unlike a salvage,
// it keeps no entries in memory.
func readMembers(dir string) (members []Survivor, err error) {
	o, err := readOwners(dir)
	if err != nil {
		return nil, err
	}
	found := map[string]*Survivor{}
	for _, group := range groupsIn(dir, o) {
		v, s := &Survivor{Dir: dir}, NewSalvage(group)
		err := s.readSnapshots(v, o.abandoned)
		s.Close()
		if err != nil {
			return nil, err
		}
		v.Group, v.Last, v.LastTerm = group, s.base.index, s.base.term
		found[group] = v
	}
	err = persist.Salvage(dir, func() {}, func(r *persist.RecordInfo) error {
		name := o.names[r.Incarnation]
		v := found[name.Group]
		if v == nil || o.deleted[r.Incarnation] || o.abandoned.Has(name) {
			return nil
		}
		v.MemberName, v.Incarnation = name, r.Incarnation
		if namesEntry(r) && compareIDs(entryID{r.Index, r.Term}, v.end()) > 0 {
			v.Last, v.LastTerm = r.Index, r.Term
		}
		if e := r.Entry; e.Kind == node.EntryConfiguration && e.Index > v.Snapshot {
			v.Configuration, _ = node.DecodeConfiguration(e.Data) // a member has validated it
		}
		return nil
	})
	for _, group := range slices.Sorted(maps.Keys(found)) {
		members = append(members, *found[group])
	}
	return members, err
}

// UnnamedEntries returns the number of entries in a directory whose group has no intact name.
func UnnamedEntries(dir string) (int, error) {
	o, err := readOwners(dir)
	if err != nil {
		return 0, err
	}
	return o.readLog(dir, func(string) (*Salvage, *Survivor) { return nil, nil })
}

// LeftMembers returns the members that have left their groups, and have deleted their data in these
// directories. In each result, only the directory and the group's name and id are set.
func LeftMembers(dirs ...string) (all []Survivor) {
	for _, dir := range dirs {
		for _, name := range tombstone.Names(dir) {
			list, _ := tombstone.Read(dir, name) // a damaged file proves nothing
			if t, ok := list.Left(); ok {
				v := Survivor{Dir: dir}
				v.Group, v.Configuration.Group = name, t.Group
				all = append(all, v)
			}
		}
	}
	return all
}
