// Package nodetest drives whole groups of [node.Node] in tests, step by step and on one goroutine.
// There is no clock and nothing happens by itself: the caller decides which message arrives, which
// sync completes, and which member ticks or crashes.
//
//	c := nodetest.New(nodetest.Options{})
//	c.Bootstrap(1, 2, 3)
//	c.Elect(1)                    // Campaign, then deliver and complete until quiet
//	c.Propose(1, "a")             // stages the entry, and puts it on the network
//	c.CompleteSync(2, 7)          // the writes of member 2 become durable up to sync 7
//	c.Deliver(0)                  // the oldest message in flight arrives
//	c.Crash(1)                    // loses unsynced writes
//	c.Settle()                    // deliver and complete everything else
//	fmt.Print(c)                  // the members, one per line, and the network
//	if err := c.Err(); err != nil // the first violation that the checker has found
//
// # What a member consists of
//
// A member has a [Log] that loses unsynced writes in a crash, and a state machine, which may be
// slow and whose [State] contains every applied entry. Its driver's pending work is a list of
// [Task] values, which the caller completes in any order and at any time. The member also holds the
// messages that wait for a sync.
//
// # Checks
//
// After every step, a checker looks for safety violations, across all members and restarts: two
// leaders in a term, a leader that rewrites its log, logs that disagree on an entry, an elected
// leader that lacks a committed entry, members that apply different entries, a term, vote or commit
// index that regresses, a vote or acknowledgement that is sent before it is durable, a commit that
// is not durable on a majority, a configuration that differs from the log's, a proposal with two
// outcomes, a read that misses a committed entry, and a state machine that receives more unapplied
// entries than the limit allows. [Cluster.Err] returns the first violation, after which the cluster
// takes no further steps.
//
// The same calls give the same actions, byte for byte: [Options].Trace shows them.
package nodetest
