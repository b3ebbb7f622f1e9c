package apply

import (
	"time"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/node"
)

// Started: the machine exists. Checker is the machine if it checks commands, or nil.
type Started struct{ Checker machine.CommandChecker }

// IgnoreDeadLetterLogging keeps the message out of Proto.Actor's logs.
func (*Started) IgnoreDeadLetterLogging() {}

// Progressed: the machine has applied further entries.
type Progressed struct{}

// IgnoreDeadLetterLogging keeps the message out of Proto.Actor's logs.
func (Progressed) IgnoreDeadLetterLogging() {}

// Restored: the machine has restored a snapshot.
type Restored struct{ Index node.Index }

// SnapshotEnded: a snapshot of the machine is durable, or has failed with Err.
type SnapshotEnded struct {
	Meta  node.SnapshotMeta
	Err   error
	Bytes int64         // the size of the snapshot
	Took  time.Duration // the time to write it
}

// IgnoreDeadLetterLogging keeps the message out of Proto.Actor's logs.
func (*SnapshotEnded) IgnoreDeadLetterLogging() {}
