package rescue

import (
	"fmt"
	"slices"

	"example.com/raftactor/persist"
)

// A Survivor is a member whose data was found in a directory.
type Survivor struct {
	persist.MemberInfo
	Dir string
}

// HasEntries reports whether a log has more than its first entry, which only lists the founders.
func HasEntries(m persist.MemberInfo) bool { return m.Last > 1 }

// IsNeededForMajority reports whether the other voters of a member's group are too few for a
// majority.
func (v Survivor) IsNeededForMajority() bool {
	return v.Configuration.IsVoter(v.ID) && v.Configuration.VoterCount() < 3
}

// IsAheadOf reports whether a survivor has a newer log than another one of the same group.
func (v Survivor) IsAheadOf(other Survivor) bool {
	return CheckGroupIDs([]Survivor{v, other}) == nil && compareIDs(v.end(), other.end()) > 0
}

func (v Survivor) end() entryID { return entryID{v.Last, v.LastTerm} }

// SortNewestFirst orders survivors by their logs, as an election does.
func SortNewestFirst(survivors []Survivor) {
	slices.SortStableFunc(survivors, func(a, b Survivor) int {
		return compareIDs(b.end(), a.end())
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
