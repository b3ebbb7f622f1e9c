package subscribe

import (
	"slices"

	"example.com/raftactor/node"
)

// Versions are the versions of a group, in the order of the log. The applier only appends to them,
// so the hub can share them.
type Versions []Version

// A Version is the version of a group from an index on.
type Version struct {
	From   node.Index
	Number uint32
}

// At returns the version at an index.
func (v Versions) At(index node.Index) uint32 {
	for _, version := range slices.Backward(v) {
		if version.From <= index {
			return version.Number
		}
	}
	return 0
}
