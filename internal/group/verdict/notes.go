package verdict

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/observe/raftstatus"
)

// A Note is a fact about a member that an operator should know, although it may be intended. Unlike
// a [Problem], it changes neither the verdict nor the result of a probe.
type Note struct {
	// Member is 0 if the note is about a process, which occurs in the verdict on all groups.
	Member uint64 `json:"member"`
	Detail string `json:"detail"`
}

// notes returns the notes of all members that have answered, in the order of their ids.
func (g *Group) notes() (notes []Note) {
	for _, id := range slices.Sorted(maps.Keys(g.Answers)) {
		s := g.Answers[id]
		for _, detail := range s.Notes {
			notes = append(notes, Note{id, detail})
		}
		known := raftstatus.Member(g.Best, id).GetAddress()
		if known != "" && s.Address != "" && s.Address != known &&
			!raftstatus.Has(s, raft.Problem_ADDRESS_CHANGED) {
			notes = append(notes, Note{id, fmt.Sprintf("its status comes from the process at %s, "+
				"which may be a former host: the group knows the member at %s", s.Address, known)})
		}
	}
	for _, s := range g.doubles {
		notes = append(notes, Note{s.Id, describeDouble(s)})
	}
	return append(notes, g.Strangers()...)
}

// describeDouble describes a second process that answers under the ID of a member that runs
// elsewhere.
func describeDouble(s *raft.Status) string {
	detail := fmt.Sprintf("another process at %s also runs as this member", s.Address)
	var kinds []string
	for _, p := range raftstatus.Causes(s.Problems) {
		kinds = append(kinds, p.Kind.String())
	}
	if len(kinds) > 0 {
		detail += ", and reports " + strings.Join(slices.Compact(kinds), ", ")
	}
	return detail + ": stop the former host"
}
