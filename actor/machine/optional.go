package machine

import "example.com/raftactor/node"

// A StateHasher is a [Machine] whose members compare their states. They report a difference as the
// problem DIVERGED. A member whose state differs from the quorum's neither leads nor answers
// queries, and all others continue. Only members with the same executable and Config.Version
// compare their states.
type StateHasher interface {
	// HashState captures the state, like Snapshot: no command is applied meanwhile. The member
	// calls sum exactly once, on another goroutine, while it applies later commands. Equal states
	// must have equal sums. After an error or a panic, there is no comparison.
	//
	// The longer HashState and sum take, the less often the member calls them.
	HashState() (sum func() (uint64, error))
}

// A DurableMachine is a [Machine] whose state outlives its process, for example in a database. At a
// start, it gets only the commands that it lacks, and a snapshot only if it needs one.
//
// Store Command.Index in the same transaction as the command's effect. A View must include this
// index, and Restore must replace the data and the index atomically.
//
// Other state machines get a command as soon as a quorum has stored it. A durable state machine
// must not be ahead of its member's log after a crash, so it gets a command only when the member's
// own disk has stored it, too.
type DurableMachine interface {
	// AppliedIndex returns the index of the last command in the state, or 0 if there is none.
	AppliedIndex() node.Index
}

// A BatchMachine is a [Machine] that applies several commands at once, for example in one
// transaction. Each member forms different batches, so the effect must be the same as calling Apply
// for each command in turn.
type BatchMachine interface {
	// ApplyBatch returns one result for each command. It must not keep the slice. An error fails
	// the member, like an error of Apply. But if the AppliedIndex of a [DurableMachine] shows that
	// the batch has had no effect, the member first calls Apply for each command, to find the
	// cause.
	ApplyBatch(commands []Command) (results [][]byte, err error)
}
