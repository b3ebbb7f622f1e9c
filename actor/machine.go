package raft

import (
	"example.com/raftactor/actor/machine"
)

// A Machine is your replicated state machine. It is an alias of [machine.Machine]:
//
//	Apply(command Command) (result []byte, err error)
//	Query(payload []byte) (result []byte, err error)
//	Snapshot() (View, error)
//	Restore(state io.Reader) error
//
// It must be deterministic: the same commands in the same order must lead to the same results and
// the same state on every member. One goroutine at a time calls the methods.
//
//   - Apply applies a committed command. It must neither keep nor change command.Data, and must not
//     change the result later. An error or a panic stops all members, so report an invalid command
//     in the result.
//   - Query answers a read, and changes nothing. An error or a panic fails only this query, but
//     runtime.Goexit stops the member.
//   - Snapshot quickly returns a view of the present state. The member writes the view while it
//     applies further commands. If either fails, the member publishes [SnapshotFailed], and
//     continues.
//   - Restore replaces the state with the data that a view has written. An error stops the member.
//
// A Machine may also implement [CommandChecker], [StateHasher], [DurableMachine] and
// [BatchMachine].
type Machine = machine.Machine

// Command is a committed command. It is an alias of [machine.Command], with these fields:
//
//   - Data is the command, as it was proposed.
//   - Index and Term are its position in the log.
//   - Time is the leader's time when it accepted the command, in UTC. It never decreases.
//   - Version is the highest Config.Version that any command up to this one has needed.
//
// All fields are the same on every member, even after a restart.
type Command = machine.Command

// A View is the state of a [Machine] at one moment. It is an alias of [machine.View]:
//
//	WriteTo(w io.Writer) (n int64, err error)
//	Release()
//
// One goroutine writes the view while the state machine applies further commands. Release is called
// once, when the view is no longer needed. For a small state, use [BytesView].
type View = machine.View

// BytesView is the [View] of a small state that Snapshot has encoded already:
//
//	func (c *counter) Snapshot() (raft.View, error) {
//		return raft.BytesView(strconv.Itoa(c.n)), nil
//	}
type BytesView = machine.BytesView

// A CommandChecker is a [Machine] that checks commands before they enter the log, so that an
// invalid command cannot stop the members. It is an alias of [machine.CommandChecker]:
//
//	CheckCommand(command []byte, senderVersion uint32) (version uint32, err error)
//
// CheckCommand returns the oldest Config.Version that can apply the command, or senderVersion if it
// does not know. After an error or a panic, the member rejects the command as INVALID. The method
// must depend only on its arguments, be safe for concurrent use, and never block.
type CommandChecker = machine.CommandChecker

// A StateHasher is a [Machine] whose members compare their states. It is an alias of
// [machine.StateHasher]:
//
//	HashState() (sum func() (uint64, error))
//
// HashState quickly captures the state, as Snapshot does. The member calls sum once, on another
// goroutine, while it applies further commands. Equal states must have equal sums, so the sum must
// not depend on the iteration order of a map.
//
// Members report a difference as the problem DIVERGED. A member stops serving if a quorum with the
// same executable and Config.Version agrees on a different state. The longer hashing takes, the
// less often members do it, and an idle group hashes nothing.
type StateHasher = machine.StateHasher

// A DurableMachine is a [Machine] whose state outlives its process, for example in a database. It
// is an alias of [machine.DurableMachine]:
//
//	AppliedIndex() Index
//
// AppliedIndex returns the index of the last command in the state, or 0. Store Command.Index in the
// same transaction as the command's effect. A [View] must include this index, and Restore must
// replace the data and the index atomically.
//
// At a start, the member applies only the commands after AppliedIndex. It first restores its
// snapshot if the state is older than the snapshot. With a negative RetainEntries, it may restore
// the snapshot needlessly. If the state is ahead of the log, the member fails, because the data
// belongs to a different log.
//
// Retries are still deduplicated after a restart, but their results may be lost.
type DurableMachine = machine.DurableMachine

// A BatchMachine is a [Machine] that applies several commands at once, for example in one
// transaction. It is an alias of [machine.BatchMachine]:
//
//	ApplyBatch(commands []Command) (results [][]byte, err error)
//
// ApplyBatch gets the commands that were committed while the state machine was busy, up to 4,096.
// It returns one result for each, and must not keep the slice. An error stops the member, like an
// error of Apply.
//
// Each member forms different batches, so their boundaries must not affect the state or the
// results.
type BatchMachine = machine.BatchMachine
