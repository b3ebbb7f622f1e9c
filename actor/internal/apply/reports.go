package apply

import (
	"time"

	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/node"
)

// Started reports that the state machine exists. The member calls only the hooks that are safe for
// concurrent use.
type Started struct{ Machine *hooks.Machine }

// IgnoreDeadLetterLogging keeps the message out of Proto.Actor's logs.
func (*Started) IgnoreDeadLetterLogging() {}

// Progressed reports that the state machine has applied more entries.
type Progressed struct{}

// IgnoreDeadLetterLogging keeps the message out of Proto.Actor's logs.
func (Progressed) IgnoreDeadLetterLogging() {}

// Restored reports that the state machine has the state of a snapshot, or a later state.
type Restored struct {
	Index node.Index
	Bytes int64 // the uncompressed size of the snapshot
	// IsKept reports that a durable state machine did not need the snapshot, and has kept its
	// state.
	IsKept bool
	// Err is the reason why the state was built from the log instead, or nil.
	Err error
}

// Found contains this member's value for a comparison with the others. It is immutable.
type Found struct {
	Subject node.Subject
	Index   node.Index
	Value   uint64
	// Cost is the time that a hash has taken. If Err is set, Value is invalid.
	Cost time.Duration
	Err  error
}

// IgnoreDeadLetterLogging keeps the message out of Proto.Actor's logs.
func (*Found) IgnoreDeadLetterLogging() {}

// SnapshotDeferred reports that no snapshot was taken at Index, because a durable state machine is
// ahead of that index. A snapshot is possible from the index Until on.
type SnapshotDeferred struct{ Index, Until node.Index }

// IgnoreDeadLetterLogging keeps the message out of Proto.Actor's logs.
func (*SnapshotDeferred) IgnoreDeadLetterLogging() {}

// SnapshotEnded reports that a snapshot is durable, or has failed with Err.
type SnapshotEnded struct {
	Meta node.SnapshotMeta
	Err  error
	// Bytes is the uncompressed size of the snapshot, which determines its cost. StoredBytes is the
	// size in the store, which is lower if the snapshot is compressed.
	Bytes, StoredBytes int64
	Took               time.Duration // the time to write it
	// IdleFrom is valid for the snapshot of a jump: the log has no command from this index on.
	IdleFrom node.Index
}

// IgnoreDeadLetterLogging keeps the message out of Proto.Actor's logs.
func (*SnapshotEnded) IgnoreDeadLetterLogging() {}

// SnapshotTried reports the end of a trial.
type SnapshotTried struct {
	// Index is the applied index of the tried state. It is zero if the trial was needless.
	Index node.Index
	// IsAbandoned is true if the trial has no outcome, and must be repeated.
	IsAbandoned bool
	// Err is the error that a snapshot would have had, or nil.
	Err error
	// Cost is the time that the trial has worked.
	Cost time.Duration
}

// IgnoreDeadLetterLogging keeps the message out of Proto.Actor's logs.
func (*SnapshotTried) IgnoreDeadLetterLogging() {}
