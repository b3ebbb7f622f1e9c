package verdict

import (
	"maps"
	"slices"
)

// A Note is a fact about a member that an operator should know, although it may be intended. Unlike
// a [Problem], it changes neither the verdict nor the result of a probe.
type Note struct {
	Member uint64 `json:"member"`
	Detail string `json:"detail"`
}

// notes returns the notes of all members that have answered, in the order of their ids.
func (g *Group) notes() (notes []Note) {
	for _, id := range slices.Sorted(maps.Keys(g.Answers)) {
		for _, detail := range g.Answers[id].Notes {
			notes = append(notes, Note{id, detail})
		}
	}
	return notes
}
