package main

import (
	"fmt"

	"example.com/raftactor"
)

// A crowd is a process with many groups of one member.
type crowd struct {
	address string
	values  []*raftactor.Value[int, step, int]
}

// manyGroups has 1,000 groups in one process. An operation is a group, except in the rows about one
// group, whose baseline is the start of raftctl.
func manyGroups(t *table) {
	count := t.size(1000, 10)
	all := fixture(t, func() crowd { return newCrowd(t, count) })
	t.addJob("groups/Status", "", count, func() {
		values := all().values
		share(count, 16, func(k int) { must(values[k].Status(background)) })
	})
	t.addJob("groups/raftctl-help", "", 1, func() { t.runRaftctl("--help") })
	add := func(name, baseline string, operations int, arguments ...string) {
		t.addJob("groups/raftctl-"+name, "groups/"+baseline, operations, func() {
			t.runRaftctlAt(all().address, arguments...)
		})
	}
	add("status-all", "Status", count, "status", "--all")
	add("status-all-json", "Status", count, "status", "--all", "--json")
	add("groups-list", "Status", count, "groups", "list")
	add("status-of-one", "raftctl-help", 1, "status", "--group", "group7")
}

func newCrowd(t *table, count int) crowd {
	const goroutines = 32
	system, o := t.newSystem(), t.loneOptions()
	values := make([]*raftactor.Value[int, step, int], count)
	share(count, goroutines, func(k int) {
		values[k] = must(raftactor.Open(system, fmt.Sprint("group", k), o, addStep))
	})
	share(count, goroutines, func(k int) { must(values[k].Propose(background, smallStep)) })
	t.cleanup(func() { share(count, goroutines, func(k int) { closeValue(values[k]) }) })
	return crowd{o.Address, values}
}
