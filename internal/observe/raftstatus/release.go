package raftstatus

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"example.com/raftactor/raftpb"
)

// Release is the release of this library, as the changelog names it. Between two releases, it is
// the next one, because any commit may become that release.
const Release = "0.13"

// LastRelease is the only earlier release whose members can run beside this one.
const LastRelease = "0.12"

// UpgradeRemedy is the advice for a process that is older than [LastRelease].
const UpgradeRemedy = "upgrade it to " + LastRelease + " first, with the raftctl and the scripts " +
	"of that release, or stop all processes (docs/operating/older-data.md)"

// CheckRelease returns an error if the member with the status s is older than [LastRelease].
func CheckRelease(s *raftpb.Status) error {
	if CompareReleases(s.Release, LastRelease) >= 0 {
		return nil
	}
	return fmt.Errorf("member %d at %s runs raftactor %s, which cannot run beside %s: %s",
		s.Id, s.Address, cmp.Or(s.Release, "0.4 or earlier"), Release, UpgradeRemedy)
}

// CompareReleases orders releases by their numbers, so that 0.10 follows 0.9.
func CompareReleases(a, b string) int {
	numbers := func(release string) []int {
		var major, minor int
		_, _ = fmt.Sscanf(release, "%d.%d", &major, &minor) // an unparsable text sorts first
		return []int{major, minor}
	}
	return cmp.Or(slices.Compare(numbers(a), numbers(b)), strings.Compare(a, b))
}
