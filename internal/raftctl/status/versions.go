package status

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"example.com/raftactor/internal/group/verdict"
	"example.com/raftactor/internal/raftctl/dial"
	"example.com/raftactor/internal/raftctl/print"
)

// oldestVersionLabel begins the line that shows how far a program can be rolled back.
const oldestVersionLabel = "oldest version that can still start:"

// oldestVersion returns the lowest Options.Version with which a member of a group can start.
// isVersioned is false if no member has a version, or none reports the requirement.
func oldestVersion(g *verdict.Group) (version uint32, isVersioned bool) {
	for _, s := range g.Answers {
		version = max(version, s.GetRequiredVersion()) // the highest, because a follower may lag
		isVersioned = isVersioned || s.Version > 0
	}
	return version, isVersioned
}

// oldestVersionsOfAll lists each oldest version with its groups, or returns "".
func oldestVersionsOfAll(groups []dial.GroupStatus) string {
	names := map[uint32][]string{}
	for _, g := range groups {
		if g.Err != nil {
			continue
		}
		if version, isVersioned := oldestVersion(g.Group); isVersioned {
			names[version] = append(names[version], g.Name)
		}
	}
	var all []string
	for _, version := range slices.Sorted(maps.Keys(names)) {
		all = append(all, fmt.Sprintf("%d (%s)", version, print.FirstNames(names[version])))
	}
	return strings.Join(all, ", ")
}
