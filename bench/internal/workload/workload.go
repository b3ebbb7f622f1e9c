package workload

import "slices"

// A Workload is a kind of request on a kind of deployment.
type Workload struct {
	Name  string
	Kind  Kind
	Reads bool
	Idle  bool
	// PerSecond is the default rate of a fixed load. Other loads go as fast as they can.
	PerSecond int
	About     string // for the headings of the tables of loads; only W1 to W3 and R1 to R3 have it
	// Rows are those of its table, if its measurements have Figures.
	Rows []Row
}

// A Kind is the layout of the three replicas.
type Kind string

// The kinds.
const (
	InMemory    Kind = "W1" // one process, nothing on disk, messages passed in memory
	InProcess   Kind = "W2" // one process, durable, TCP or the library's own link over loopback
	InProcesses Kind = "W3" // as W2, each replica in a process of its own

	// InFailover is as W3, but the leader's process ends, and any other replica may lead then. The
	// replicas are writers.
	InFailover Kind = "failover"

	// InSnapshots is as W3, but the replicas have a state of many keys.
	InSnapshots Kind = "snapshots"

	// InDistance has each host in a network namespace, in a program of its own.
	InDistance Kind = "distance"

	InState   Kind = "state"  // one durable member with a large state, in a program of its own
	InService Kind = "kv"     // three processes of a key-value store, and a client in a fourth
	InGroups  Kind = "groups" // three processes, each with a durable member of each of many groups
)

var all = []Workload{
	{Name: "W1", Kind: InMemory, About: "one process, in memory"},
	{Name: "W2", Kind: InProcess, About: "one process, TCP, durable"},
	{Name: "W3", Kind: InProcesses, About: "three processes, TCP, durable"},
	{Name: "W5", Kind: InMemory, Idle: true},
	{Name: "R1", Kind: InMemory, Reads: true, About: "one process, in memory"},
	{Name: "R2", Kind: InProcess, Reads: true, About: "one process, TCP"},
	{Name: "R3", Kind: InProcesses, Reads: true, About: "three processes, TCP"},
	{Name: "latency", Kind: InProcesses, PerSecond: 25_000},
	{Name: "snapshots", Kind: InSnapshots, PerSecond: 2000},
	{Name: "failover", Kind: InFailover},
	{Name: "state", Kind: InState, Rows: stateRows},
	{Name: "kv", Kind: InService, Rows: kvRows},
	{Name: "distance", Kind: InDistance, Rows: distanceRows},
	{Name: "groups", Kind: InGroups, Rows: groupsRows},
}

// Named finds a workload; the flags have been checked.
func Named(name string) Workload {
	i := slices.IndexFunc(all, func(w Workload) bool { return w.Name == name })
	return all[i]
}

// Names returns the names of all workloads, in the order of the tables.
func Names() []string {
	var names []string
	for _, w := range all {
		names = append(names, w.Name)
	}
	return names
}

// FitsModel reports whether the replicas of a workload use TCP and the directories of a plan.
func (w Workload) FitsModel() bool {
	kinds := []Kind{InProcess, InProcesses, InSnapshots, InFailover, InGroups}
	return slices.Contains(kinds, w.Kind)
}
