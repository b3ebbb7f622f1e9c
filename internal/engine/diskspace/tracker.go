package diskspace

import (
	"time"

	"example.com/raftactor/internal/engine/shared/catchup"
	"example.com/raftactor/internal/engine/shared/core"
	"example.com/raftactor/internal/engine/shared/peers"
	"example.com/raftactor/node"
)

// Tracker keeps commands from filling the disks of a group, because a write without room holds up
// the member. The leader accepts a command only if its own disk has room, and those of a majority.
// Followers with little room report it to the leader, and drop entries that do not fit. If a report
// came too late, so that no majority can store an entry, the leader gives that entry up.
type Tracker struct {
	*core.Member
	outbox  *peers.Outbox
	catchUp *catchup.Tracker
	refusal diskRefusal

	// ownBytes and majorityBytes are the room that is left for the commands of this turn.
	ownBytes, majorityBytes int64
	// reports are those of followers with little room. askedAt is the time of the last question.
	reports map[node.ID]roomReport
	askedAt int64
	sorted  []int64 // reused

	// reportedBytes is the room that this follower has reported in term.
	reportedBytes int64
	term          node.Term
	shortage      shortage
	// roomBeforeSnapshot is the room for entries when the latest snapshot began to arrive, and
	// snapshotBytes is its size.
	roomBeforeSnapshot, snapshotBytes int64
}

type roomReport struct {
	node.DiskRoom
	receivedAt int64 // in ticks
}

const (
	// ampleBytes is the room from which on a follower reports nothing.
	ampleBytes = 128 << 20
	// entryBytes is about the size of an entry on disk, without its command.
	entryBytes = 64
	// reportLife is the time for which the leader believes that a follower's disk is full.
	reportLife = time.Second
)

// Remedy omits the deletion of a group, which cannot be undone and may free nothing.
const Remedy = "enlarge the volume, or delete files of other programs"

// New returns the tracker of a member. While the disk has no room for the leader's entries, the
// tracker marks the member as behind in catchUp.
func New(m *core.Member, outbox *peers.Outbox, catchUp *catchup.Tracker) *Tracker {
	d := &Tracker{Member: m, outbox: outbox, catchUp: catchUp}
	d.refusal = diskRefusal{Member: m, room: d, outbox: outbox}
	return d
}

// EndTurn updates the problem DISK_FULL that the disks of other members cause.
func (d *Tracker) EndTurn() { d.refusal.update() }

// TicksUntilDue returns the number of ticks after which the tracker needs a turn.
func (d *Tracker) TicksUntilDue() int64 { return d.refusal.ticksUntilDue() }

// OnPeer handles the question or the notice of a leader, or the report of a follower.
func (d *Tracker) OnPeer(from node.ID, room *node.DiskRoom) {
	_, isMember := d.Node.Configuration().Member(from)
	switch {
	case !isMember:
	case room.WantedBytes > 0:
		d.report(from, room.WantedBytes)
	case from == d.Node.Leader():
		d.refusal.onNotice(room)
	case room.FreeBytes >= ampleBytes:
		delete(d.reports, from)
	default:
		if d.reports == nil {
			d.reports = map[node.ID]roomReport{}
		}
		d.reports[from] = roomReport{*room, d.Clock}
		isStuck := func(r roomReport) bool { return r.HasDropped && d.isFull(r) }
		if isStuck(d.reports[from]) && !d.hasMajorityWithout(isStuck) {
			d.Step(&node.FollowersFull{})
		}
	}
}
