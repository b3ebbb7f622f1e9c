package subscribe

import (
	"slices"

	"example.com/raftactor/node"
)

// Versions lists the application versions that a group has had, in the order of the log. The
// applier only appends to the list, so the hub can share it.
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
