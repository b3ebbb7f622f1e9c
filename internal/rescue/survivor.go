package rescue

import (
	"cmp"
	"fmt"
	"slices"

	"example.com/raftactor/persist"
)

// A Survivor is a member of the group in a directory.
type Survivor struct {
	persist.MemberInfo
	Dir string
}

// SortNewestFirst orders survivors by their logs, as an election does.
func SortNewestFirst(survivors []Survivor) {
	slices.SortStableFunc(survivors, func(a, b Survivor) int {
		return cmp.Or(cmp.Compare(b.LastTerm, a.LastTerm), cmp.Compare(b.Last, a.Last))
	})
}

// CheckGroupIDs returns an error if the logs are not of one group, so that comparing them makes no
// sense.
func CheckGroupIDs(survivors []Survivor) error {
	first := survivors[0]
	for _, s := range survivors[1:] {
		if first.Configuration.Group == 0 {
			first = s
		}
		a, b := first.Configuration.Group, s.Configuration.Group
		if a != b && a != 0 && b != 0 {
			return fmt.Errorf("%s and %s belong to different groups of the same name, for example "+
				"because one was recovered before: name only the directories of one", first.Dir,
				s.Dir)
		}
	}
	return nil
}
