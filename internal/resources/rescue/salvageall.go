package rescue

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"example.com/raftactor/node"
	"example.com/raftactor/persist"
)

// Salvages contains a [Salvage] for each of several groups, which are read from several
// directories. The zero value is empty. The caller must close it.
type Salvages struct {
	// Unnamed is the number of entries that were ignored because their group is unknown.
	Unnamed int

	salvages  map[string]*Salvage
	survivors map[string][]Survivor
	// named are all groups that the logs name.
	named map[string]bool
	// first is the directory that was read first. Its host runs the new groups.
	first string
}

// Read adds the intact data of groups in a directory, except the skipped groups. If groups is
// empty, it reads all groups in the directory. The number of passes over the log does not depend on
// the number of groups.
func (all *Salvages) Read(dir string, groups []string, isSkipped func(group string) bool) error {
	if all.salvages == nil {
		all.salvages, all.survivors = map[string]*Salvage{}, map[string][]Survivor{}
		all.named, all.first = map[string]bool{}, dir
	}
	isSelected := len(groups) > 0
	groups = slices.DeleteFunc(slices.Clone(groups), isSkipped)
	if isSelected && len(groups) == 0 {
		return nil
	}
	owners, err := readOwners(dir)
	if err != nil {
		return err
	}
	for _, name := range owners.names {
		if name.Group != "" {
			all.named[name.Group] = true
		}
	}
	if !isSelected {
		groups = slices.DeleteFunc(groupsIn(dir, owners), isSkipped)
	}
	found := map[string]*Survivor{}
	for _, group := range groups {
		if all.salvages[group] == nil {
			all.salvages[group] = NewSalvage(group)
		}
		found[group] = &Survivor{Dir: dir}
		found[group].Group = group
		if err := all.salvages[group].readSnapshots(found[group], owners.abandoned); err != nil {
			return err
		}
	}
	unnamed, err := owners.readLog(dir, func(group string) (*Salvage, *Survivor) {
		if found[group] == nil {
			return nil, nil
		}
		return all.salvages[group], found[group]
	})
	all.Unnamed += unnamed
	for group, v := range found {
		all.survivors[group] = append(all.survivors[group], *v)
	}
	return err
}

// groupsIn returns the groups that the log or an intact snapshot in a directory names.
func groupsIn(dir string, o owners) (groups []string) {
	for incarnation, name := range o.names {
		if name.Group != "" && !o.deleted[incarnation] {
			groups = append(groups, name.Group)
		}
	}
	files, _ := filepath.Glob(filepath.Join(Escape(dir), "snapshots", "*.snap")) // a valid pattern
	for _, file := range files {
		if b, err := persist.OpenBackup(file); err == nil { // readSnapshots reports failed reads
			groups = append(groups, b.Group)
			b.Close()
		}
	}
	slices.Sort(groups)
	return slices.Compact(groups)
}

// Groups returns the names of the groups, in order.
func (all *Salvages) Groups() []string { return slices.Sorted(maps.Keys(all.salvages)) }

// Survivors returns the stored members of a group, one for each directory that was read.
func (all *Salvages) Survivors(group string) []Survivor { return all.survivors[group] }

// Log returns the newest log of a group, as [Salvage.Log] does.
func (all *Salvages) Log(group string) (*SalvagedLog, error) {
	if all.salvages[group] == nil {
		return nil, fmt.Errorf("the directories have no data of the group %q", group)
	}
	if err := CheckGroupIDs(all.survivors[group]); err != nil {
		return nil, err
	}
	log, err := all.salvages[group].Log()
	if err != nil && len(all.named) > 0 && !all.named[group] {
		return nil, fmt.Errorf("the directories have no group %q; they have the groups: %s",
			group, strings.Join(slices.Sorted(maps.Keys(all.named)), ", "))
	}
	return log, err
}

// Found creates, in a directory, a new group from each of logs. It creates all of them or none. It
// calls progress after each group, possibly from several goroutines.
func (all *Salvages) Found(dir string, logs []*SalvagedLog, progress func()) error {
	var members []newMember
	for _, l := range logs {
		id := FirstID(all.survivors[l.salvage.group])
		members = append(members, newMember{l.salvage.group, id, func(m node.Storage) error {
			return l.salvage.write(m, id, l.entries)
		}})
	}
	return inheritOwner(dir, all.first, func() error { return createAll(dir, members, progress) })
}

// Close closes the snapshots.
func (all *Salvages) Close() {
	for _, s := range all.salvages {
		s.Close()
	}
}

// FirstID returns the ID of the first survivor whose ID is intact, or 1.
func FirstID(survivors []Survivor) (id node.ID) {
	for _, v := range survivors {
		id = cmp.Or(id, v.ID)
	}
	return cmp.Or(id, 1)
}
