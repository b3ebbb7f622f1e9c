package rescue

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"example.com/raftactor/internal/resources/tombstone"
	"example.com/raftactor/node"
	"example.com/raftactor/persist"
)

// OnlyCopies returns the members in [Leftovers] that may be the only copy of their group's data:
// the group is neither deleted, nor continued by a member of the current store.
func OnlyCopies(dir string, leftovers []string) ([]Survivor, error) {
	found, err := persist.Inspect(dir)
	if err != nil {
		return nil, err
	}
	present, err := Members(found)
	if err != nil {
		return nil, err
	}
	former, err := membersBelow(leftovers)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(slices.Clone(former), func(v Survivor) bool {
		tombstones, _ := tombstone.Read(dir, v.Group) // a damaged file proves nothing
		// A repeated restore leaves two groups that descend from the same one.
		isRestoredAgain := func(origin Survivor) bool {
			return origin.isSucceededBy(v) && slices.ContainsFunc(present, origin.isSucceededBy)
		}
		return !HasEntries(v.MemberInfo) || slices.ContainsFunc(tombstones, v.isEndedBy) ||
			slices.ContainsFunc(present, v.isContinuedBy) ||
			slices.ContainsFunc(former, isRestoredAgain) ||
			slices.ContainsFunc(former, v.isSucceededBy) // the successor is checked instead
	}), nil
}

// membersBelow returns the members in the directories leftovers and, recursively, in their
// [Leftovers]. It skips the directories of repairs that have ended.
func membersBelow(leftovers []string) (all []Survivor, err error) {
	for _, dir := range leftovers {
		if HasStore(dir) && !hasRejoined(dir) {
			members, err := readMembers(dir)
			if err != nil {
				return nil, err
			}
			all = append(all, members...)
		}
		nested, err := Leftovers(dir)
		if err != nil {
			return nil, err
		}
		members, err := membersBelow(nested)
		if err != nil {
			return nil, err
		}
		all = append(all, members...)
	}
	return all, nil
}

// isContinuedBy reports whether now, a member of the current store, has the data of v's group, as
// opposed to a new group that merely has the same name. The id of a restored group does not show
// its descent from v if the backup predates another restore or recovery. But a restored log never
// contains the first entry, and its founders have no addresses, so such a log counts, too.
func (v Survivor) isContinuedBy(now Survivor) bool {
	id := v.Configuration.Group
	hasAddress := func(m node.Member) bool { return m.Address != "" }
	isRestored := now.First > 1 && !slices.ContainsFunc(now.Founders.Members, hasAddress)
	return now.Group == v.Group && HasEntries(now.MemberInfo) &&
		(id == 0 || id == now.Configuration.Group || v.isSucceededBy(now) || isRestored)
}

func (v Survivor) isSucceededBy(other Survivor) bool {
	return other.Group == v.Group && v.precedes(other.Configuration.Group)
}

// isEndedBy reports whether tombstone t belongs to v's group, or to a group that was restored or
// recovered from it, and not merely to a group of the same name.
func (v Survivor) isEndedBy(t tombstone.Tombstone) bool {
	return t.Group == v.Configuration.Group || v.precedes(t.Group)
}

// precedes reports whether a restore or a recovery of v's group can have produced id.
func (v Survivor) precedes(id node.GroupID) bool {
	return id == v.Configuration.Group.Successor(uint32(id>>32))
}

// storeFile matches the paths in a store that persist/FORMAT.md lists, and the small files that
// members and clusters add. It omits the files whose names could also be the program's: isStoreFile
// checks their content.
var storeFile = regexp.MustCompile(`^(` + strings.Join([]string{
	`LOCK`, persist.RepairedFile, rejoinedFile, unfinishedFile + `(\.tmp)?`,
	`[0-9a-f]{16}\.(wal|end|spare)`, `new-\d+\.(spare|tmp)`, `migration\.tmp`,
	`snapshots/.+(-[0-9a-f]+){4}\.(snap|tmp)`, tombstone.FallbackSubdir + `/.+`,
	`history/[0-9a-f]+(-[0-9a-f]+){3}\.hist`,
	`(deleting|failed)-[0-9a-f]{16}\.json`, `cluster-[0-9a-f]{16}\.\w+`,
}, "|") + `)$`)

// SortOut divides the paths in a leftover directory into those that a store has written, and all
// others. ofStore is in an order in which [os.Remove] can delete them. A directory belongs to the
// store only if all its content does.
func SortOut(leftover string) (ofStore, others []string, err error) {
	return sortOut(leftover, "")
}

// sortOut is SortOut for a subdirectory of a store's directory.
func sortOut(dir, subdir string) (ofStore, others []string, err error) {
	entries, err := os.ReadDir(filepath.Join(dir, subdir))
	if err != nil {
		return nil, nil, err
	}
	subdirs := []string{"snapshots", "history", tombstone.Subdir, tombstone.FallbackSubdir}
	for _, e := range entries {
		name := filepath.Join(subdir, e.Name())
		path := filepath.Join(dir, name)
		var own, rest []string
		switch {
		case e.IsDir() && copyName.MatchString(name):
			own, rest, err = SortOut(path)
		case e.IsDir() && slices.Contains(subdirs, name):
			own, rest, err = sortOut(dir, name)
		case e.Type().IsRegular() && isStoreFile(dir, name):
			own = []string{path}
		default:
			rest = []string{path}
		}
		if err != nil {
			return nil, nil, err
		}
		ofStore, others = append(ofStore, own...), append(others, rest...)
	}
	if len(others) == 0 {
		ofStore = append(ofStore, filepath.Join(dir, subdir))
	}
	return ofStore, others, nil
}

// isStoreFile reports whether a store has written the file name, which is relative to dir.
func isStoreFile(dir, name string) bool {
	switch {
	case filepath.Dir(name) == tombstone.Subdir:
		return tombstone.IsFile(filepath.Join(dir, name))
	case filepath.Dir(name) == "." && filepath.Ext(name) == ".member":
		text, _ := os.ReadFile(filepath.Join(dir, name)) // an unreadable file is kept
		_, err := strconv.ParseUint(strings.TrimSpace(string(text)), 10, 64)
		return err == nil
	}
	return storeFile.MatchString(filepath.ToSlash(name))
}
