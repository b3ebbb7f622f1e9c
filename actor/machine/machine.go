package machine

import (
	"io"
	"time"

	"example.com/raftactor/node"
)

// A Machine is your replicated state machine. It must be deterministic: the same commands in the
// same order must lead to the same results and the same state on every member. So it must not use a
// clock, random numbers, the iteration order of a map, or anything outside itself.
//
// Each start of a member uses a new state machine in its initial state. The member restores its
// snapshot into it, and applies the later entries.
//
// One goroutine at a time calls the methods. Elections and replication continue, however long a
// method takes. Only this member's commands and queries wait.
//
// A wrapper around a state machine must implement each optional method of the inner one:
// ApplyBatch, AppliedIndex, CheckCommand and HashState.
type Machine interface {
	// Apply applies a committed command, and returns its result for the client. It must neither
	// keep nor change command.Data. It must not change the result later, because the group keeps
	// the result for retries.
	//
	// An error means that the state machine cannot continue: the member fails, and so do all
	// others. Report an invalid command in the result instead.
	Apply(command Command) (result []byte, err error)
	// Query answers a query, and changes nothing. It must not change the result later. An error or
	// a panic fails only this query, with QUERY_FAILED.
	Query(payload []byte) (result []byte, err error)
	// Snapshot returns a view of the current state, for example a copy-on-write one. It must be
	// quick, because no command is applied meanwhile. The member writes the view while it applies
	// later commands. If Snapshot or the View fails, or panics, the member continues without this
	// snapshot, and publishes raft.SnapshotFailed.
	Snapshot() (View, error)
	// Restore replaces the state with the data that a View has written. An error fails the member.
	Restore(state io.Reader) error
}

// Command is a committed command.
type Command struct {
	Index node.Index
	Term  node.Term
	// Time is the time when the leader accepted the command, in UTC. It is the same on every
	// member, and never decreases from one command to the next. After a wrong clock has moved it
	// ahead, it stays ahead, and keeps advancing.
	Time time.Time
	Data []byte
	// Version is the highest Config.Version that any command up to this one has needed. It is the
	// same on every member, even after a restart. To change the effect of a command, take the new
	// code path only from the new version on.
	Version uint32
}

// A View is the state of a state machine at one moment. One goroutine writes it, while the state
// machine applies further commands.
type View interface {
	io.WriterTo
	// Release is called once, when the view is no longer needed.
	Release()
}

// BytesView is the [View] of a state that Snapshot has already encoded. It suits a small state,
// because no command is applied while Snapshot runs. Do not change the bytes later.
type BytesView []byte

// WriteTo writes the bytes.
func (v BytesView) WriteTo(w io.Writer) (int64, error) {
	n, err := w.Write(v)
	return int64(n), err
}

// Release does nothing.
func (BytesView) Release() {}

// A CommandChecker is a [Machine] that checks commands before they enter the log. After an error or
// a panic, the member rejects the command as INVALID. A command that the program cannot decode
// therefore does not stop the members.
type CommandChecker interface {
	// CheckCommand returns the oldest Config.Version that can apply the command or, if it does not
	// know, the sender's version. It depends on its arguments only, and is safe for concurrent use.
	// It must not block: the member waits for it.
	CheckCommand(command []byte, senderVersion uint32) (version uint32, err error)
}
