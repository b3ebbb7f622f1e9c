// Package tombstone records what remains of a member whose data was deleted: enough to recognize
// the other members of its group. persist/FORMAT.md describes the files.
package tombstone

import (
	"slices"

	"example.com/raftactor/node"
)

// A Tombstone describes the deleted storage of a member.
type Tombstone struct {
	// Group is zero if the member did not know the id of its group.
	Group       node.GroupID
	Incarnation node.Incarnation
	// HasLeft is true if the member has left a group that still runs. Otherwise the group was
	// deleted.
	HasLeft bool
}

// A List contains the tombstones of one group name, the oldest first.
type List []Tombstone

// listMax limits the tombstones of one name.
const listMax = 32

// With returns a copy of l with t appended. It drops the oldest tombstones beyond listMax.
func (l List) With(t Tombstone) List {
	return append(slices.Clone(l[max(0, len(l)+1-listMax):]), t)
}

// IsDeleted reports whether a group was deleted. It compares the group ids if both are known,
// because a recovered group keeps the incarnation of its storage. Otherwise it compares the
// incarnations.
func (l List) IsDeleted(group node.GroupID, storage node.Incarnation) bool {
	return slices.ContainsFunc(l, func(t Tombstone) bool {
		if group != 0 && t.Group != 0 {
			return !t.HasLeft && t.Group == group
		}
		return !t.HasLeft && t.Incarnation == storage
	})
}

// Left returns the newest tombstone, if it belongs to a member that has left its group.
func (l List) Left() (t Tombstone, ok bool) {
	if len(l) == 0 || !l[len(l)-1].HasLeft {
		return Tombstone{}, false
	}
	return l[len(l)-1], true
}
