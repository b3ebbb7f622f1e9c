package rescue

import (
	"errors"
	"slices"

	"example.com/raftactor/internal/resources/groupfile"
	"example.com/raftactor/internal/resources/tombstone"
	"example.com/raftactor/persist"
)

// Delete deletes the stored members of groups that a recovery has replaced, so that their processes
// can join the new groups.
func Delete(others ...Survivor) error {
	return inTheirStores(others, func(s *persist.Store, other Survivor) error {
		// A member that has joined keeps its ID in a file. Remove the file, because the member needs a
		// new ID in the new group.
		return errors.Join(s.Delete(other.Group, other.ID),
			groupfile.RemoveID(other.Dir, other.Group))
	})
}

// IsDeleted reports whether one of the directories has the tombstone of a survivor's group.
func IsDeleted(v Survivor, dirs ...string) bool {
	return slices.ContainsFunc(dirs, func(dir string) bool {
		list, _ := tombstone.Read(dir, v.Group) // a damaged file proves nothing
		return list.IsDeleted(v.Configuration.Group, v.Incarnation)
	})
}

// HasDeleted reports whether a directory has the tombstone of any deleted group of a name.
func HasDeleted(dir, group string) bool {
	list, _ := tombstone.Read(dir, group) // a damaged file proves nothing
	return slices.ContainsFunc(list, func(t tombstone.Tombstone) bool { return !t.HasLeft })
}
