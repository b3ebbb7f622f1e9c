// Package node is the core of raftactor: the Raft protocol as a deterministic state machine,
// without clock, disk, network or goroutine.
//
// A [Node] is one member of a group. [Node.Step] takes an [Event], and returns the [Action] values
// that the caller must execute in order:
//
//	        events                                     actions
//	Tick, Receive, Propose,     +-----------+     Send, Sync, Apply,
//	Synced, ReadIndex, ...  --> | Node.Step | --> TakeSnapshot, ReadReady,
//	                            +-----------+     LeaderChanged, ...
//	                              |       ^
//	                  staged writes       reads
//	                              v       |
//	                            +-----------+
//	                            |    Log    |
//	                            +-----------+
//
// The same log, configuration, seed and events give the same actions.
//
// # Durability
//
// The node writes to its [Log], but never waits for it. The log stages a write: reads see it at
// once, and it is durable after the next sync. [Sync] requests one. The actions after it in the
// same step, which are votes and acknowledgements, wait for [Synced]. All others do not wait. So a
// leader and its followers write to their disks at the same time (§10.2.1). A driver may run
// several syncs at once, and merge them.
//
// # Drivers
//
// Package actor drives a node in production, and package nodetest in tests. A driver must
//
//   - give each node its own [Log], and call Step from one goroutine;
//   - execute actions in order; only Sends may overtake each other, and only Sends wait for a Sync;
//   - reply to each ReadEntries, TakeSnapshot, SendSnapshot and RestoreSnapshot with its event;
//   - report the entries that the machine has applied with MachineApplied, or the node stops
//     sending them;
//   - call Step with a [Tick] regularly, after the messages that have arrived before it;
//   - stop when Step returns an error or panics.
//
// A driver may also report a [Fitness]. Then a leader whose machine is stalled, or whose priority
// is lower than that of a fit voter, transfers the leadership by itself. Three further events
// are optional: [ProbeDisk], [RollCall] and [FollowersFull].
//
// Section numbers (§) refer to Diego Ongaro's dissertation, "Consensus: Bridging Theory and
// Practice" (2014).
package node
