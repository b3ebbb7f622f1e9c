package raftstatus

import (
	"cmp"

	"example.com/raftactor/raftpb"
)

// Release is the release of this library, as the changelog names it. Between two releases, it is
// the next one with "-dev".
const Release = "0.5-dev"

// ReleaseOf returns the release of the member with a status. Up to 0.4, a status does not name it.
func ReleaseOf(s *raftpb.Status) string {
	if LacksFitness(s) {
		return cmp.Or(s.Release, "0.3 or earlier")
	}
	return cmp.Or(s.Release, "0.4")
}
