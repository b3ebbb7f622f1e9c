package lineup

import (
	"strings"

	"example.com/raftactor/bench/internal/contender/floor"
	"example.com/raftactor/bench/internal/contender/ours"
)

// A role is how the table looks at a contender. Its rows are in this order.
type role int

// The roles.
const (
	RoleOwn   role = iota // raftactor
	RolePeer              // another library, to be ahead of
	RoleFloor             // what the hardware leaves to a replicated log
	roleNull              // the harness
)

// RoleOf returns the role of the contender with this name.
func RoleOf(name string) role {
	switch {
	case name == floor.Null.Name:
		return roleNull
	case strings.HasPrefix(name, "floor-"):
		return RoleFloor
	case strings.HasPrefix(name, ours.Name):
		return RoleOwn
	}
	return RolePeer
}
