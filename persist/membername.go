package persist

import (
	"cmp"
	"strings"

	"example.com/raftactor/node"
	"example.com/raftactor/persist/internal/format"
)

// A MemberName identifies a member of a store by Group and ID.
type MemberName = format.Member

type memberNames map[node.Incarnation]MemberName

func compareNames(a, b MemberName) int {
	return cmp.Or(strings.Compare(a.Group, b.Group), cmp.Compare(a.ID, b.ID))
}
