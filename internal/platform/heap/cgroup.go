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

// A hierarchy is a tree of control groups that can limit memory.
type hierarchy struct {
	// controller names the hierarchy in /proc/self/cgroup. It is empty for version 2.
	controller string
	files      []string
}

// hierarchies lists the versions of control groups by the type of their file system. Above
// memory.high, the kernel throttles a process until it is as good as dead. The library automemlimit
// does not read that file, so it cannot replace this reader.
var hierarchies = map[string]hierarchy{
	"cgroup":  {"memory", []string{"memory.limit_in_bytes"}},
	"cgroup2": {"", []string{"memory.max", "memory.high"}},
}

// usualMounts has the places at which a container sees its own group, in the form of mountinfo.
// They count even if the process's mountinfo names a different group there, or none.
const usualMounts = `0 0 0:0 / /sys/fs/cgroup - cgroup2 usual
0 0 0:0 / /sys/fs/cgroup/memory - cgroup usual
`

// cgroupLimit returns the lowest memory limit of the process's control group and its parents, or
// math.MaxInt64.
func cgroupLimit(root fs.FS) int64 {
	mounts, _ := fs.ReadFile(root, "proc/self/mountinfo") // only Linux has these files
	groups, _ := fs.ReadFile(root, "proc/self/cgroup")
	lowest := int64(math.MaxInt64)
	for line := range strings.Lines(usualMounts + string(mounts)) { // see proc_pid_mountinfo(5)
		mount, source, _ := strings.Cut(line, " - ")
		fsType, _, _ := strings.Cut(source, " ")
		h, isKnown := hierarchies[fsType]
		fields := strings.Fields(mount)
		if !isKnown || len(fields) < 5 {
			continue
		}
		// A container mounts only its own group, which /proc may list under its path on the host.
		mountedGroup, dir := fields[3], strings.TrimPrefix(fields[4], "/")
		group, isBelow := strings.CutPrefix(h.ownGroup(string(groups))+"/",
			strings.TrimSuffix(mountedGroup, "/")+"/")
		if !isBelow { // the mount shows a different group
			continue
		}
		for _, file := range h.files {
			lowest = min(lowest, lowestAbove(root, dir, group, file))
		}
	}
	return lowest
}

// ownGroup finds the path of the process's group in the text of /proc/self/cgroup.
func (h hierarchy) ownGroup(groups string) string {
	for line := range strings.Lines(groups) {
		fields := strings.SplitN(strings.TrimSpace(line), ":", 3) // number, controllers, path
		if len(fields) == 3 && slices.Contains(strings.Split(fields[1], ","), h.controller) {
			return fields[2]
		}
	}
	return "/"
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
