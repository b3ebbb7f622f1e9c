package apply

import (
	"time"

	"example.com/raftactor/internal/engine/hooks"
	"example.com/raftactor/node"
)

// Started reports that the machine exists. The member calls only those of its hooks that are safe
// for concurrent use.
type Started struct{ Machine *hooks.Machine }

// IgnoreDeadLetterLogging keeps the message out of Proto.Actor's logs.
func (*Started) IgnoreDeadLetterLogging() {}

// Progressed: the machine has applied further entries.
type Progressed struct{}

// IgnoreDeadLetterLogging keeps the message out of Proto.Actor's logs.
func (Progressed) IgnoreDeadLetterLogging() {}

// Restoring: the applier has opened a snapshot, and [Restored] follows.
type Restoring struct{ IsCompressed bool }

// IgnoreDeadLetterLogging keeps the message out of Proto.Actor's logs.
func (Restoring) IgnoreDeadLetterLogging() {}

// Restored: the machine has the state of a snapshot, or a later one.
type Restored struct {
	Index node.Index
	Bytes int64 // the plain size of the snapshot
	// IsKept reports that a durable machine has not needed the snapshot.
	IsKept bool
	// Err is the reason why the state was built from the log instead, or nil.
	Err error
}

// Found has this member's value for a comparison with the others. It is immutable.
type Found struct {
	Subject node.Subject
	Index   node.Index
	Value   uint64
	// Cost is the time that a hash has taken. After Err, there is no value.
	Cost time.Duration
	Err  error
}

// IgnoreDeadLetterLogging keeps the message out of Proto.Actor's logs.
func (*Found) IgnoreDeadLetterLogging() {}

// TrialFailed: the applier has skipped a command on trial. A corrected program would apply it after
// a restart, so a snapshot has to record the skip.
type TrialFailed struct{ Index node.Index }

// IgnoreDeadLetterLogging keeps the message out of Proto.Actor's logs.
func (*TrialFailed) IgnoreDeadLetterLogging() {}

// SnapshotDeferred: there is no snapshot at Index, because a durable machine is ahead of it. There
// can be one from Until on.
type SnapshotDeferred struct{ Index, Until node.Index }

// IgnoreDeadLetterLogging keeps the message out of Proto.Actor's logs.
func (*SnapshotDeferred) IgnoreDeadLetterLogging() {}

// SnapshotEnded: a snapshot of the machine is durable, or has failed with Err.
type SnapshotEnded struct {
	Meta node.SnapshotMeta
	Err  error
	// Bytes is the plain size of the snapshot, from which its cost follows. StoredBytes is lower if
	// it is compressed.
	Bytes, StoredBytes int64
	Took               time.Duration // the time to write it
}

// IgnoreDeadLetterLogging keeps the message out of Proto.Actor's logs.
func (*SnapshotEnded) IgnoreDeadLetterLogging() {}
