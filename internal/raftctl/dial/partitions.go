package dial

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
)

// PartitionName matches the name of a group that is a partition of durable grains. Its submatches
// are the cluster's name and the number of partitions.
var PartitionName = regexp.MustCompile(`^(.+)\.durable\.\d+-of-(\d+)$`)

// PartitionsIn returns the groups that are partitions, and an error if some are missing.
func PartitionsIn(groups []GroupStatus) (partitions []GroupStatus, missing error) {
	wanted, found := map[string]int{}, map[string]int{}
	for _, g := range groups {
		if parts := PartitionName.FindStringSubmatch(g.Name); parts != nil && g.Err == nil {
			partitions = append(partitions, g)
			wanted[parts[1]], _ = strconv.Atoi(parts[2])
			found[parts[1]]++
		}
	}
	for _, cluster := range slices.Sorted(maps.Keys(found)) {
		if found[cluster] != wanted[cluster] {
			missing = errors.Join(missing, fmt.Errorf(
				"the processes have %d of the %d partitions of %q: name more of them in --at",
				found[cluster], wanted[cluster], cluster))
		}
	}
	return partitions, missing
}
