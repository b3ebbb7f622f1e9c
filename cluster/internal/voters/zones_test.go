package voters

import (
	"cmp"
	"slices"
	"strings"
	"testing"
)

func TestVotesMoveUntilAnyZoneCanBeLost(t *testing.T) {
	// Each letter is the zone of a member, and a capital one votes. "?" is a voter without a zone.
	for before, want := range map[string]string{
		"ABC": "ABC", "ABCA": "ABC", "ABCD": "ABCD", "AAABC": "ABC", "ABCab": "AABBC",
		"AAABBcc": "AABBC", "AAAAAbc": "ABC", "AABB": "AABB", "AABb": "AAB", "ABaa": "AAB",
		"AAABBCC": "AAABBCC", "????": "????", "AA???": "???AA", "A": "A",
		"AAAAa": "AAAAA", "AABBa": "AAABB", "AABaaa": "AAAAB",
	} {
		var seats []seat
		for k, letter := range strings.Split(before, "") {
			zone := strings.ToUpper(letter)
			seats = append(seats, seat{uint64(k), strings.Trim(zone, "?"), zone == letter})
		}
		var voters []seat
		for range 10 {
			voters = slices.DeleteFunc(slices.Clone(seats), func(s seat) bool { return !s.isVoter })
			learners := slices.DeleteFunc(slices.Clone(seats), func(s seat) bool {
				return s.isVoter
			})
			if next, isDue := nextVoteChange(slices.Concat(voters, learners), votersMin); isDue {
				seats[next.member].isVoter = !next.isVoter
			}
		}
		var zones []string
		for _, s := range voters {
			zones = append(zones, cmp.Or(s.zone, "?"))
		}
		slices.Sort(zones)
		if got := strings.Join(zones, ""); got != want {
			t.Errorf("%s: got the voters %s, want %s", before, got, want)
		}
	}
}
