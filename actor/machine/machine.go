package machine

import (
	"io"
	"time"

	"example.com/raftactor/node"
)

// A Machine is your replicated state machine. It must be deterministic: the same commands in the
// same order must lead to the same results and the same state on every member. So it must not use a
// clock, random numbers, the order of a map, or anything outside itself. Each start of a member
// uses a new machine in its initial state. The member restores its snapshot into it, and applies
// the later entries.
//
// One goroutine at a time calls the methods. Leadership and replication continue, however long a
// method takes. Only this member's commands and queries wait.
type Machine interface {
	// Apply applies a committed command, and returns its result for the client. The machine must
	// neither keep nor change command.Data, and must not change the result later: the group keeps
	// it for repeated attempts. A rejected command needs a result, too. An error means that the
	// machine cannot continue: the member fails, and so do all others.
	Apply(command Command) (result []byte, err error)
	// Query answers a query, and changes nothing. The machine must not change the result later. An
	// error or a panic fails this query only, with QUERY_FAILED.
	Query(payload []byte) (result []byte, err error)
	// Snapshot returns a view of the current state, for example a copy-on-write one. It must be
	// quick, because no command is applied meanwhile. The member writes the view while it applies
	// later commands. If Snapshot or the View fails, or panics, the member continues without this
	// snapshot, and publishes raft.SnapshotFailed.
	Snapshot() (View, error)
	// Restore replaces the state by that of a View. An error fails the member.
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
	// Version is the group's version at Index: the highest Config.Version that a command has needed
	// so far. It is the same on every member, also after a restart. So a release can change the
	// effect of commands from its own version on, while older commands keep theirs.
	Version uint32
}

// A View is the state of a machine at one time. One goroutine uses it, while the machine continues.
type View interface {
	io.WriterTo
	// Release is called once, when the view is no longer needed.
	Release()
}

// BytesView is the [View] of a state that Snapshot has encoded already. It suits a small state,
// because no command is applied while Snapshot runs. The machine must not change the bytes later.
type BytesView []byte

// WriteTo writes the bytes.
func (v BytesView) WriteTo(w io.Writer) (int64, error) {
	n, err := w.Write(v)
	return int64(n), err
}

// Release does nothing.
func (BytesView) Release() {}

// A CommandChecker is a [Machine] that checks commands before they enter the log. Members reject a
// command as INVALID after an error or a panic. So a command that the program cannot decode does
// not stop the members.
type CommandChecker interface {
	// CheckCommand returns the oldest Config.Version that can apply the command or, if it does not
	// know, the sender's version. It depends on its arguments only, and is safe for concurrent use.
	// It must not block: the member waits for it.
	CheckCommand(command []byte, senderVersion uint32) (version uint32, err error)
}
