package rescue

import (
	"cmp"
	"fmt"
	"path/filepath"
	"slices"

	"example.com/raftactor/internal/resources/groupfile"
	"example.com/raftactor/node"
	"example.com/raftactor/persist"
)

// An AbandonedMember is a member whose process has since joined a different group of the same name,
// using the same directory. This happens, for example, on a host that once ran alone. The logs of
// the two groups must not mix, so a recovery uses the member that has joined, and leaves the
// abandoned member unchanged.
type AbandonedMember struct {
	persist.MemberName
	// Joined is the ID of the member that the process runs.
	Joined node.ID
}

// AbandonedMembers lists the abandoned members of one directory.
type AbandonedMembers []AbandonedMember

// Has reports whether a member is abandoned.
func (all AbandonedMembers) Has(name persist.MemberName) bool {
	return slices.ContainsFunc(all, func(a AbandonedMember) bool { return a.MemberName == name })
}

// AbandonedIn returns the abandoned members in a store, which may be damaged.
func AbandonedIn(store *persist.Inspection) (AbandonedMembers, error) {
	if !store.OK() {
		o, err := readOwners(store.Dir)
		return o.abandoned, err
	}
	groups := map[persist.MemberName]node.GroupID{}
	for _, m := range store.Members {
		groups[m.MemberName] = m.Configuration.Group
	}
	return findAbandoned(store.Dir, groups), nil
}

// findAbandoned returns the abandoned members of a directory. groups maps each member in the
// directory to the group id in its log, or to zero.
func findAbandoned(dir string, groups map[persist.MemberName]node.GroupID) (all AbandonedMembers) {
	members := map[string]int{}
	for name := range groups {
		members[name.Group]++
	}
	groupOf := func(name persist.MemberName) node.GroupID {
		if groups[name] != 0 {
			return groups[name]
		}
		return groupInSnapshots(dir, name)
	}
	for name := range groups {
		if members[name.Group] == 1 {
			continue
		}
		joined := persist.MemberName{Group: name.Group, ID: joinedID(dir, name.Group)}
		if current := groupOf(joined); current != 0 && current != cmp.Or(groupOf(name), current) {
			all = append(all, AbandonedMember{name, joined.ID})
		}
	}
	slices.SortFunc(all, func(a, b AbandonedMember) int {
		return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.ID, b.ID))
	})
	return all
}

// joinedID returns the ID with which the process of a directory has joined a group, or zero. A
// repair moves the store's files into a subdirectory, but leaves the ID file in place. If dir is
// that subdirectory, joinedID therefore also looks in its parent.
func joinedID(dir, group string) node.ID {
	dir = filepath.Clean(dir)
	id := groupfile.ReadID(dir, group)
	if parent := filepath.Dir(dir); id == 0 && slices.Contains(FormerFiles(parent), dir) {
		id = groupfile.ReadID(parent, group)
	}
	return node.ID(id)
}

// groupInSnapshots returns the group id in an intact snapshot of a member, or zero.
func groupInSnapshots(dir string, name persist.MemberName) node.GroupID {
	for _, file := range snapshotsOf(dir, name) {
		if b, err := persist.OpenBackup(file); err == nil { // readSnapshots reports failed reads
			b.Close()
			return b.Meta.Configuration.Group
		}
	}
	return 0
}

// snapshotsOf returns the snapshot files of a member.
func snapshotsOf(dir string, name persist.MemberName) []string {
	const incarnation = "????????????????"
	prefix := Escape(filepath.Join(dir, "snapshots", name.Group))
	files, _ := filepath.Glob(fmt.Sprintf("%s-%d-%s-*.snap", prefix, name.ID, incarnation))
	return files // the pattern is valid
}

// hasSnapshot reports whether a snapshot file in a directory belongs to one of the members.
func (all AbandonedMembers) hasSnapshot(dir, file string) bool {
	return slices.ContainsFunc(all, func(a AbandonedMember) bool {
		return slices.Contains(snapshotsOf(dir, a.MemberName), file)
	})
}
