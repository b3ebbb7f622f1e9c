package raftstatus

import (
	"cmp"
	"slices"
	"strings"

	"example.com/raftactor/raftpb"
)

// Release is the release of this library, as the changelog names it. Between two releases, it is
// the next one, because any commit may become that release.
const Release = "0.11"

// ReleaseOf returns the release of the member whose status is s. Up to 0.4, a status does not name
// it. Release 0.5 calls itself "0.5-dev".
func ReleaseOf(s *raftpb.Status) string {
	release := strings.TrimSuffix(s.Release, "-dev")
	if LacksFitness(s) {
		return cmp.Or(release, "0.3 or earlier")
	}
	return cmp.Or(release, "0.4")
}

// IsBefore06 reports whether the member whose status is s runs release 0.5 or an earlier one.
func IsBefore06(s *raftpb.Status) bool { return s.Release == "" || ReleaseOf(s) == "0.5" }

// IsBefore011 reports whether the member whose status is s runs release 0.10 or an earlier one.
func IsBefore011(s *raftpb.Status) bool {
	return IsBefore06(s) ||
		slices.Contains([]string{"0.6", "0.7", "0.8", "0.9", "0.10"}, ReleaseOf(s))
}
