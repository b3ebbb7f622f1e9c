// Package extension declares optional methods of the library's own machines: that of a value, and
// that of a partition of durable grains. They are no public API.
package hooks

import (
	"context"
	"errors"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/node"
)

// ErrOtherProgram matches an error of Restore for which the program is to blame, not the snapshot.
// To apply the log with that program instead would hide the mistake.
var ErrOtherProgram = errors.New("the snapshot is that of another program")

// OnTrial is a result of a newMachine function: the machine, with the indices of commands that are
// skipped if it fails at them. The applier takes the machine out.
type OnTrial struct {
	machine.Machine
	Indices []node.Index
	// Setting has the elements of Options.Skip, also those of other groups.
	Setting []string
	// Failures may be nil.
	Failures FailureNotes
}

// FailureNotes keep the commands at which a machine has failed across restarts. A machine that
// cannot undo a trial skips such a command without one.
type FailureNotes interface {
	Load() ([]Position, error)
	Save([]Position) error
}

// A SlowQuerier is a machine with queries that wait, or take long.
type SlowQuerier interface {
	// IsSlow reports whether StartQuery answers a query, in place of Query.
	IsSlow(payload []byte) bool
	// StartQuery is called as Query is. answer then runs once, on another goroutine. It stops
	// waiting when ctx is done, which is shortly before the request times out, or when the member
	// stops.
	StartQuery(payload []byte, applied node.Index) (answer func(context.Context) ([]byte, error))
}

// A Pager is a [machine.CommandChecker] that sends large answers in pages. Its methods are safe for
// concurrent use, also during Apply.
type Pager interface {
	// IsPageRequest reports whether a query asks for a further page of an answer.
	IsPageRequest(payload []byte) bool
	// Page answers such a query, in place of Query.
	Page(payload []byte) ([]byte, error)
}

// A LocalReader is a [machine.CommandChecker] with queries that must not see a state from before
// the member has replayed its log. The raft actor calls the methods, also during Apply.
type LocalReader interface {
	// IsLocalRead reports whether a query is one of these.
	IsLocalRead(payload []byte) bool
	// IsEmpty reports whether the machine has had neither a command nor a snapshot.
	IsEmpty() bool
}

// A ResultSplitter is a machine whose results may end with a detail. Members and clients of earlier
// releases do not know it. So it has its own field in replies, and is not in checksums.
type ResultSplitter interface {
	// SplitResult returns the two parts of a result of Apply. The detail has at most 255 bytes.
	SplitResult(whole []byte) (result, detail []byte)
}

// An Encoder is a machine that encodes the values of a program.
type Encoder interface {
	// HasOwnCodec reports whether the program has chosen the encoding. The state then has no hash,
	// and equal results may have different bytes.
	HasOwnCodec() bool
}

// NilDetail is the detail of a result that is a nil protobuf message, which protobuf encodes as it
// does an empty one. It is the only detail that snapshots keep. Its bytes are the reserved field
// 19000, so an earlier release that gets them within an answer skips them.
const NilDetail = "\xc0\xa3\x09\x00"

// A Yielder is a machine whose leader has work in progress outside of the log, as the partitions of
// durable grains have. A requested transfer of the leadership waits for that work.
type Yielder interface {
	// PrepareToYield begins or continues to finish the work, and reports whether it is finished.
	// The raft actor calls it in each tick until then, so it must not wait, and must report true
	// after a limited time.
	PrepareToYield() (isReady bool)
	// Resume follows if the transfer has failed, and the member still leads.
	Resume()
}

// A Position identifies an entry.
type Position struct {
	Index node.Index
	Term  node.Term
	// Time is in nanoseconds since 1970.
	Time int64
}

// PositionOf returns the position of a command.
func PositionOf(c machine.Command) Position { return Position{c.Index, c.Term, c.Time.UnixNano()} }

// A History distinguishes the old entries of a member from new ones, without its wall clock. It is
// safe for concurrent use.
type History interface {
	// Start returns the moment of the member's start, and Now the present one.
	Start() Moment
	Now() Moment
	// ShareResults lets the member send results to subscribers that ask for them.
	ShareResults(Results)
	// GroupID returns Status.GroupId, which is zero until the member has founded or joined its
	// group.
	GroupID() uint64
}

// A Moment is a point in the life of a member.
type Moment interface {
	// IsAfter reports whether a committed entry was proposed before the moment. In doubt, it was
	// not. IsAfter may wait for a heartbeat of the leader, until ctx is done.
	IsAfter(ctx context.Context, entry Position) (bool, error)
}

// A HistoryReader is a machine that needs the History of its member.
type HistoryReader interface {
	// SetHistory is called before the first Apply.
	SetHistory(History)
	// BeforeRestore announces a snapshot, with the term and the time of its last entry, and an
	// index after which it has no command. A Restore without it only undoes a command that has
	// failed.
	BeforeRestore(last Position)
}
