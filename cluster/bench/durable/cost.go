package main

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"example.com/raftactor/cluster/internal/servicetest"
)

// The positions of fields in Linux's /proc/PID/stat, counted from the first one after the name. The
// four times are in ticks: those of the process, and those of its children that have ended.
const (
	parentField, firstTimeField, residentPagesField = 1, 11, 21

	statTick = 10 * time.Millisecond
)

// A cost is what some processes have used so far.
type cost struct {
	cpu           time.Duration
	residentBytes int
}

// costOf returns the cost of a process with all its descendants, such as the connections of
// PostgreSQL. It is zero on a system without Linux's /proc.
func costOf(pid int) cost {
	own, children := map[int]cost{}, map[int][]int{}
	for _, path := range servicetest.Must(filepath.Glob("/proc/[0-9]*/stat")) {
		stat, err := os.ReadFile(path)
		if err != nil { // the process has ended
			continue
		}
		fields := strings.Fields(string(stat[strings.LastIndexByte(string(stat), ')')+1:]))
		field := func(k int) int { return servicetest.Must(strconv.Atoi(fields[k])) }
		c := cost{residentBytes: field(residentPagesField) * os.Getpagesize()}
		for k := range 4 {
			c.cpu += time.Duration(field(firstTimeField+k)) * statTick
		}
		id := servicetest.Must(strconv.Atoi(filepath.Base(filepath.Dir(path))))
		own[id], children[field(parentField)] = c, append(children[field(parentField)], id)
	}
	var total cost
	for tree := []int{pid}; len(tree) > 0; tree = append(tree[1:], children[tree[0]]...) {
		total.cpu += own[tree[0]].cpu
		total.residentBytes += own[tree[0]].residentBytes
	}
	return total
}

// usedCPU includes the client, the members and the database.
func usedCPU() time.Duration { return costOf(os.Getpid()).cpu }
