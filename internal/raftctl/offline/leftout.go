package offline

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"example.com/raftactor/internal/resources/rescue"
	"example.com/raftactor/persist"
)

// An inventory lists, by group, all members of which some store directories contain any record. A
// program bootstraps a missing group again, without its data. A recovery therefore uses the
// inventory to name each group that it leaves out.
type inventory map[string]*traces

// traces contains what the directories record about the members of one group. It omits the members
// of a group that was deleted.
type traces struct {
	// survivors are the members with entries, and empty are the members without any.
	survivors, empty []rescue.Survivor
	// former lists the members whose entries are in the files that a repair has moved aside
	// (DIR/old-NUMBER), the newest first.
	former []rescue.Survivor
	// replaced lists the old-NUMBER directories that contain an earlier group of this name.
	replaced []string
	// deletedIn is a store directory that contains a member of former, and in which a group of this
	// name was deleted. Otherwise it is "".
	deletedIn string
	// HasLeft is true if a member has left the group, which may still run elsewhere.
	hasLeft bool
}

// These texts explain in a recovery's plan why a group without data is skipped.
const (
	deletedGroup = "skipped: the group was deleted"
	leftGroup    = "skipped: the member has left; if the group is lost, too, restore a backup " +
		"with the --id of the process"
)

// replacedNote is the format of the note about an old-NUMBER directory that "recover --into"
// ignores.
const replacedNote = "%s is left out: it has an earlier group of this name"

// takeInventory lists the members in the stores, and in the files that repairs have moved aside in
// their directories.
func takeInventory(stores ...*persist.Inspection) (inventory, error) {
	var dirs []string
	var members, former, replaced []rescue.Survivor
	for _, store := range stores {
		dirs = append(dirs, store.Dir)
		found, err := rescue.Members(store)
		if err != nil {
			return nil, err
		}
		members = append(members, found...)
		kept, earlier, err := rescue.FormerMembers(store.Dir, found)
		if err != nil {
			return nil, fmt.Errorf("reading the former files of a repair: %w", err)
		}
		former, replaced = append(former, kept...), append(replaced, earlier...)
	}
	all := inventory{}
	record := func(members []rescue.Survivor, add func(*traces, rescue.Survivor)) {
		for _, v := range members {
			if all[v.Group] == nil {
				all[v.Group] = &traces{}
			}
			if !rescue.IsDeleted(v, dirs...) {
				add(all[v.Group], v)
			}
		}
	}
	record(rescue.LeftMembers(dirs...), func(t *traces, _ rescue.Survivor) { t.hasLeft = true })
	record(members, func(t *traces, v rescue.Survivor) {
		if rescue.HasEntries(v.MemberInfo) {
			t.survivors = append(t.survivors, v)
		} else {
			t.empty = append(t.empty, v)
		}
	})
	rescue.SortNewestFirst(former)
	record(former, func(t *traces, v rescue.Survivor) {
		if rescue.HasEntries(v.MemberInfo) {
			t.former = append(t.former, v)
			if dir := filepath.Dir(v.Dir); rescue.HasDeleted(dir, v.Group) {
				t.deletedIn = dir
			}
		} else {
			t.empty = append(t.empty, v)
		}
	})
	for _, v := range replaced {
		if !slices.Contains(dirs, v.Dir) { // unless the operator has named it explicitly
			all[v.Group].replaced = append(all[v.Group].replaced, v.Dir)
		}
	}
	return all, nil
}

// names returns the groups in order.
func (all inventory) names() []string { return slices.Sorted(maps.Keys(all)) }

// namesBesides returns the groups that should have data in the directories, except the excluded
// ones.
func (all inventory) namesBesides(excluded ...string) []string {
	return slices.DeleteFunc(all.names(), func(name string) bool {
		t := all[name]
		return slices.Contains(excluded, name) || len(t.survivors) == 0 && t.checkLost() == nil
	})
}

// checkLost is for a group of which no store contains entries. It returns an error that tells the
// operator how to get the data back. It returns nil if the group was deleted, or its member has
// left.
func (t *traces) checkLost() error {
	switch {
	case len(t.former) > 0:
		var dirs []string
		for _, v := range t.former {
			dirs = append(dirs, v.Dir)
		}
		return fmt.Errorf("its entries are only in the former files of a repair; salvage them: "+
			"raftctl recover %s --group %s --into %s%s",
			strings.Join(dirs, " "), t.former[0].Group, filepath.Dir(dirs[0]), t.deletionNote())
	case len(t.empty) > 0 && !t.hasLeft:
		return fmt.Errorf("%s has no entries of it: name the directory of another member, or "+
			"restore a backup with --id %d", t.empty[0].Dir, t.empty[0].ID)
	}
	return nil
}

// deletionNote returns a warning to append to a group's plan, or "". It warns if only the files
// that a repair has moved aside contain the group, and a group of this name was deleted in the
// store. Those files are outdated if the deletion followed the repair, but the order of the two is
// not recorded. t may be nil.
func (t *traces) deletionNote() string {
	if t == nil || t.deletedIn == "" || len(t.survivors) > 0 {
		return ""
	}
	return fmt.Sprintf("; BUT a group of this name was deleted in %s: if that was after the "+
		"repair, the former files are outdated", t.deletedIn)
}

// hasOnlyLeft reports whether a group has no entries because its member has left. t may be nil.
func (t *traces) hasOnlyLeft() bool {
	return t != nil && t.hasLeft && len(t.survivors)+len(t.former) == 0
}

// isReplacedIn reports whether the former files in dir contain an earlier group of this name. t may
// be nil.
func (t *traces) isReplacedIn(dir string) bool {
	return t != nil && slices.Contains(t.replaced, dir)
}

// skipped returns the reason why a recovery skips a group without entries, if checkLost has
// returned nil.
func (t *traces) skipped() string {
	if t.hasLeft {
		return leftGroup
	}
	return deletedGroup
}

// describeNewer returns a warning if a repair has set aside a newer log than a survivor's, or "".
func (t *traces) describeNewer(survivor rescue.Survivor) string {
	for _, v := range t.former {
		if v.IsAheadOf(survivor) {
			return fmt.Sprintf("%s has newer entries, up to %d, which only --into NEW-DIR salvages",
				v.Dir, v.Last)
		}
	}
	return ""
}

// storedGroups returns the groups with entries in a directory, if it has a store.
func storedGroups(dir string) (names []string) {
	if store, err := persist.Inspect(dir); err == nil {
		for _, m := range store.Members {
			if rescue.HasEntries(m) {
				names = append(names, m.Group)
			}
		}
	}
	return names
}
