package diskspace

import (
	"time"

	"example.com/raftactor/actor/internal/catchup"
	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/actor/internal/peers"
	"example.com/raftactor/node"
)

// A Tracker keeps commands from filling the disks of a group, because a write to a full disk stalls
// the member. The leader accepts a command only if the command fits on the leader's disk and on the
// disks of a majority. Followers that are low on space report their free space to the leader, and
// drop entries that do not fit. If the reports come too late, and no majority can store an appended
// entry, the leader discards that entry.
type Tracker struct {
	member    *core.Member
	outbox    *peers.Outbox
	catchUp   *catchup.Tracker
	groupFull groupFullReporter

	// ownBytes and majorityBytes are the space that is left for the current batch of commands, on
	// the leader's disk and on the disks of a majority.
	ownBytes, majorityBytes int64
	// reports contains the latest report of each follower that is low on disk space.
	reports map[node.ID]spaceReport
	// askedAt is the tick at which the leader last asked its followers to free space.
	askedAt int64
	sorted  []int64 // scratch buffer for quorumValue

	// reportedBytes is the free space that this follower last reported to the leader of term.
	reportedBytes int64
	term          node.Term
	shortage      shortage
	// spaceBeforeSnapshot was the free space for entries when the leader last offered a snapshot.
	// snapshotBytes is the size of that snapshot.
	spaceBeforeSnapshot, snapshotBytes int64
}

type spaceReport struct {
	node.DiskRoom
	receivedAt int64 // in ticks
}

const (
	// ampleBytes is the free space that counts as plenty. The leader tracks only followers with
	// less.
	ampleBytes = 128 << 20
	// entryBytes is about the size of an entry on disk, without its command.
	entryBytes = 64
	// reportTTL is how long the leader trusts a follower's report that its disk is full.
	reportTTL = time.Second
)

// Remedy is the advice to operators in messages about a full disk. It does not suggest deleting a
// group, which cannot be undone and may free no space.
const Remedy = "enlarge the volume, or delete files of other programs"

// New returns the tracker of a member. While the disk has no space for the leader's entries, the
// tracker marks the member as behind in catchUp.
func New(m *core.Member, outbox *peers.Outbox, catchUp *catchup.Tracker) *Tracker {
	t := &Tracker{member: m, outbox: outbox, catchUp: catchUp}
	t.groupFull = groupFullReporter{Member: m, tracker: t, outbox: outbox}
	return t
}

// EndTurn reports or resolves the problem DISK_FULL for the full disks of other members. The raft
// actor calls it after each batch of mailbox messages.
func (t *Tracker) EndTurn() { t.groupFull.update() }

// TicksUntilDue returns the number of ticks after which the raft actor must call EndTurn.
func (t *Tracker) TicksUntilDue() int64 { return t.groupFull.ticksUntilDue() }

// OnPeer handles a peer's message about disk space: a leader's request to free space, a leader's
// notice of whether it rejects commands, or a follower's report of its free space.
func (t *Tracker) OnPeer(from node.ID, room *node.DiskRoom) {
	_, isMember := t.member.Node.Configuration().Member(from)
	switch {
	case !isMember:
	case room.WantedBytes > 0:
		t.report(from, room.WantedBytes)
	case from == t.member.Node.Leader():
		t.groupFull.onNotice(room)
	case room.FreeBytes >= ampleBytes:
		delete(t.reports, from)
	default:
		if t.reports == nil {
			t.reports = map[node.ID]spaceReport{}
		}
		t.reports[from] = spaceReport{*room, t.member.Clock}
		isStuck := func(r spaceReport) bool { return r.HasDropped && t.isFull(r) }
		if isStuck(t.reports[from]) && !t.hasMajorityWithout(isStuck) {
			t.member.Step(&node.FollowersFull{})
		}
	}
}
