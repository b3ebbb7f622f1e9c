package heap

import (
	"io/fs"
	"math"
	"path"
	"slices"
	"strconv"
	"strings"
)

// unlimitedBytes is the threshold for "no limit". Version 1 of control groups uses a number above
// it for that.
const unlimitedBytes = 1 << 62

// cgroupLimit returns the lowest memory limit of the process's control group and its parents, or
// math.MaxInt64. It expects the groups at their usual place below root. In a container, the
// process's own group may be mounted at the top, although /proc lists it under its path on the
// host. Walking up to the top finds that limit, too.
func cgroupLimit(root fs.FS) int64 {
	groups, _ := fs.ReadFile(root, "proc/self/cgroup") // only Linux has the file
	lowest := int64(math.MaxInt64)
	for line := range strings.Lines(string(groups)) {
		fields := strings.SplitN(strings.TrimSpace(line), ":", 3) // number, controllers, path
		switch {
		case len(fields) < 3:
		case fields[1] == "": // version 2
			// Above memory.high, the kernel throttles a process until it is as good as dead.
			for _, file := range []string{"memory.max", "memory.high"} {
				lowest = min(lowest, lowestAbove(root, "sys/fs/cgroup", fields[2], file))
			}
		case slices.Contains(strings.Split(fields[1], ","), "memory"):
			lowest = min(lowest,
				lowestAbove(root, "sys/fs/cgroup/memory", fields[2], "memory.limit_in_bytes"))
		}
	}
	return lowest
}

// lowestAbove returns the lowest limit in a file of a group and its parents, or math.MaxInt64.
func lowestAbove(root fs.FS, mount, group, file string) int64 {
	lowest := int64(math.MaxInt64)
	for group = path.Join("/", group); ; group = path.Dir(group) {
		text, _ := fs.ReadFile(root, path.Join(mount, group, file)) // it may be missing, or "max"
		limit, err := strconv.ParseInt(strings.TrimSpace(string(text)), 10, 64)
		if err == nil && limit > 0 && limit < unlimitedBytes {
			lowest = min(lowest, limit)
		}
		if group == "/" {
			return lowest
		}
	}
}
