package contender

import (
	"context"
	"slices"

	"example.com/raftactor/bench/internal/tally"
	"example.com/raftactor/bench/internal/workload"
)

// A Contender is one implementation, with its settings, that replicates a
// log: ours, another library, a floor.
type Contender struct {
	// Name is what the table calls it.
	Name string
	// Kinds are the deployments that it can do.
	Kinds []workload.Kind
	// IsVariant marks a contender that differs from another one only in the form or the way of its
	// writes. It takes no part in reads, or in a fixed load.
	IsVariant bool
	// Form is that of its commands.
	Form tally.Form
	// Entry is where its load enters the group.
	Entry Entry
	// HasDeadlines reports whether each call has a context with a timeout of its own.
	HasDeadlines bool
	// HasGroups reports whether start takes a plan with several groups, for W5.
	HasGroups bool
	// Start starts the replicas that run in this process and returns them in
	// the order of Plan.Here. It need not wait for an election.
	Start func(Plan) ([]Replica, error)
	// Connect starts a client in a process without a replica. Nil: this contender has none.
	Connect func(Plan) (Replica, error)
	// HandsOver reports whether a leader that is stopped hands its leadership over.
	HandsOver bool
	// Host starts the members of one process in the workload groups.
	Host func(Plan) (Host, error)
	// Build is set if the contender is not part of this program.
	Build Builder
	// Measure takes the whole turn of such a contender.
	Measure func(context.Context, workload.Job) (workload.Measurement, error)
}

// An Entry is the way of a command to the leader. The load is always in the process of replica 1.
type Entry int

// The entries.
const (
	atLeader   Entry = iota
	AtFollower       // replica 1 forwards it to replica 2, which leads
	AtClient         // a client in an actor system without a member sends it to replica 2
	ByRemoting       // another actor system sends it to replica 1, which leads
	AtEcho           // as ByRemoting, but there is no group, and no other replica
)

// AnyLayout has the kinds of W1 to W3.
var AnyLayout = []workload.Kind{workload.InMemory, workload.InProcess, workload.InProcesses}

// Can reports whether a contender takes part in a workload.
func (c Contender) Can(w workload.Workload) bool {
	if c.IsVariant && (w.Reads || w.PerSecond > 0) || w.Idle && !c.HasGroups {
		return false
	}
	return slices.Contains(c.Kinds, w.Kind)
}
