package verdict

import (
	"errors"
	"maps"
	"slices"

	raft "example.com/raftactor/actor"
)

// A StrangerError reports that a different group of the same name has answered at the address that
// a member advertises. That proves no conflict, because the address may lead elsewhere for the
// members. If they meet the other group, too, they report it themselves.
type StrangerError struct{ Address string }

func (e StrangerError) Error() string {
	return "from here, " + e.Address + " leads to another group of this name"
}

// IsOfAnotherGroup reports whether the group id in s differs from the id that the members report. s
// may be nil.
func (g *Group) IsOfAnotherGroup(s *raft.Status) bool {
	for _, known := range g.Answers {
		if known.GroupId != 0 && s.GetGroupId() != 0 {
			return known.GroupId != s.GroupId
		}
	}
	return false
}

// Strangers returns a note for each address at which a different group of the same name has
// answered (see [StrangerError]), unless a problem already reports that member.
func (g *Group) Strangers() (notes []Note) {
	for _, id := range slices.Sorted(maps.Keys(g.Errors)) {
		err, ok := errors.AsType[StrangerError](g.Errors[id])
		isIt := func(s *raft.Status) bool { return s.Id == id }
		if ok && !slices.ContainsFunc(g.namesakes, isIt) {
			notes = append(notes, Note{id, err.Error() + ", which may belong to another cluster, " +
				"or be left over from a recovery or a restore: look at it with raftctl status " +
				"before you change it, and reach the member through another address in --at"})
		}
	}
	return notes
}
