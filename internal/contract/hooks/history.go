package hooks

import (
	"context"

	"example.com/raftactor/actor/machine"
	"example.com/raftactor/node"
)

// A Position identifies an entry.
type Position struct {
	Index node.Index
	Term  node.Term
	// Time is in nanoseconds since 1970.
	Time int64
}

// PositionOf returns the position of a command.
func PositionOf(c machine.Command) Position { return Position{c.Index, c.Term, c.Time.UnixNano()} }

// A History distinguishes the entries that were proposed before a local event, such as the member's
// start, from later ones. It does not rely on the member's wall clock. It is safe for concurrent
// use.
type History interface {
	// Start returns the moment of the member's start, and Now returns the current moment.
	Start() Moment
	Now() Moment
	// ShareResults lets the member send results to subscribers that ask for them.
	ShareResults(Results)
	// GroupID returns Status.GroupId, which is zero until the member has founded or joined its
	// group.
	GroupID() uint64
	// HasBegunEmpty reports whether the member knows that the group with the ID from GroupID was
	// bootstrapped without data, and neither restored, recovered nor imported.
	HasBegunEmpty() bool
	// IsRecentGroup returns [node.GroupID.IsRecent] for the member's group.
	IsRecentGroup() bool
}

// A Moment is a point in time at a member, which can be compared with the time at which an entry
// was proposed.
type Moment interface {
	// IsAfter reports whether a committed entry was proposed before this moment. In case of doubt, it
	// returns false. It may wait for a heartbeat of the leader, until ctx is done.
	IsAfter(ctx context.Context, entry Position) (bool, error)
}

// A HistoryReader is a state machine that needs the History of its member.
type HistoryReader interface {
	// SetHistory is called before the first Apply.
	SetHistory(History)
	// BeforeRestore is called before a snapshot is restored. last contains the term and the time of
	// the snapshot's last entry, and an index after which the snapshot contains no command. A
	// Restore that BeforeRestore has not announced only undoes a failed command.
	BeforeRestore(last Position)
	// SetBridge is called if the member has jumped after a recovery: at the jump, and at each
	// start.
	SetBridge(Bridge)
}

// A Bridge leads subscribers over the indices that a recovered member has skipped. A subscriber
// that has handled the last command of the recovered log misses nothing. A subscriber at a skipped
// index has handled commands that the group has lost, and must not continue.
type Bridge struct {
	// IdleFrom to From are the entries without commands at the end of the recovered log. The log
	// continues after To.
	IdleFrom, From, To node.Index
}

// Cross returns To if the next command after an index lies beyond the bridge. Otherwise it returns
// the index.
func (b Bridge) Cross(after node.Index) node.Index {
	if b.IdleFrom <= after+1 && after <= b.From {
		return max(after, b.To)
	}
	return after
}
