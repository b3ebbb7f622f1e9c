package driver

import (
	"fmt"
	"math"
	"slices"
	"strings"
	"time"

	"example.com/raftactor/internal/engine/hooks"
	"example.com/raftactor/internal/engine/reject"
	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/internal/engine/shared/catchup"
	"example.com/raftactor/internal/engine/shared/core"
	"example.com/raftactor/internal/engine/shared/peers"
	"example.com/raftactor/internal/platform/oserror"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// diskRoom keeps commands from filling the disks of a group, because a write without room holds up
// the member. The leader accepts a command only if its own disk has room, and those of a majority.
// Followers with little room report it to the leader, and drop entries that do not fit. If a report
// came too late, so that no majority can store an entry, the leader gives that entry up.
type diskRoom struct {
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

// A shortage makes a follower wait for room. It also ends with the term, and when the log changes.
// The zero value is no shortage.
type shortage struct {
	// bytes is the room at which the follower tries again.
	bytes int64
	// last is the end of its log, and snapshot the index of the snapshot that did not fit, or zero.
	last, snapshot node.Index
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

// noSpaceRemedy omits the deletion of a group, which cannot be undone and may free nothing.
const noSpaceRemedy = "enlarge the volume, or delete files of other programs"

// makingRoom rejects a command while there may soon be room. Clients try again.
var makingRoom = reject.Overloaded("a disk has little space: its store is making more, or the " +
	"leader waits for a successor that has space")

// take takes the room for a command at the leader, or returns its rejection.
func (d *diskRoom) take(command []byte, isFirstOfTurn bool) *raftpb.Rejected {
	storage := d.Disk.Shared
	if isFirstOfTurn {
		d.ownBytes, d.majorityBytes = math.MaxInt64, d.majorityRoom()
		if storage != nil {
			d.ownBytes, _ = storage.Room()
		}
	}
	bytes := int64(entryBytes + len(command))
	if bytes <= min(d.ownBytes, d.majorityBytes) {
		d.ownBytes -= bytes
		d.majorityBytes -= bytes
		return nil
	}
	// Volumes often fill up together, and an operator has to learn of all at once.
	d.askFollowers(bytes)
	isFull := func(r roomReport) bool { return d.isFull(r) && r.FreeBytes < bytes }
	switch {
	case bytes > d.ownBytes && storage.NeedRoom(bytes) && !d.expectsSuccessor(bytes):
		return d.noSpace(append(d.followersWithout(bytes), d.Config.ID), command)
	case bytes <= d.ownBytes && !d.hasMajorityWithout(isFull):
		return d.noSpace(d.followersWithout(bytes), command)
	}
	return makingRoom
}

func (d *diskRoom) noSpace(members []node.ID, command []byte) *raftpb.Rejected {
	slices.Sort(members)
	names := make([]string, len(members))
	for i, id := range members {
		names[i] = fmt.Sprint("member ", id)
	}
	return reject.New(raftpb.Code_NO_SPACE, raftpb.Outcome_NOT_APPLIED,
		"no space for a command of %d bytes on the disk of %s: %s", len(command),
		strings.Join(names, " and "), noSpaceRemedy)
}

// majorityRoom returns the room that enough followers have to commit a command.
func (d *diskRoom) majorityRoom() int64 {
	if len(d.reports) == 0 {
		return math.MaxInt64
	}
	room := d.roomOfMajority(func(p *node.PeerStatus) int64 {
		if report, exists := d.reports[p.ID]; exists {
			return report.FreeBytes
		}
		if p.Match == 0 {
			return 0 // a new leader does not know yet whether it is down
		}
		return math.MaxInt64
	})
	return room - int64(d.Node.Status().UncommittedBytes)
}

// roomOfMajority returns the highest room that enough live followers have for a majority.
func (d *diskRoom) roomOfMajority(roomOf func(*node.PeerStatus) int64) int64 {
	s := d.Node.Status()
	d.sorted = d.sorted[:0]
	for i := range s.Peers {
		if p := &s.Peers[i]; d.isLiveVoter(p) {
			d.sorted = append(d.sorted, roomOf(p))
		}
	}
	needed := s.Configuration.VoterCount()/2 + 1
	if s.Configuration.IsVoter(d.Config.ID) {
		needed--
	}
	if needed == 0 || needed > len(d.sorted) {
		return math.MaxInt64 // room is not what the group lacks
	}
	slices.Sort(d.sorted)
	return d.sorted[len(d.sorted)-needed]
}

func (d *diskRoom) isLiveVoter(p *node.PeerStatus) bool {
	return p.Active && d.Node.Configuration().IsVoter(p.ID)
}

// askFollowers asks the followers with little room to make enough for a command.
func (d *diskRoom) askFollowers(bytes int64) {
	for id := range d.reports {
		if _, isMember := d.Node.Configuration().Member(id); !isMember {
			delete(d.reports, id)
			continue
		}
		if d.askedAt != d.Clock {
			d.outbox.Envelope(id).Room = &node.DiskRoom{WantedBytes: bytes}
		}
	}
	d.askedAt = d.Clock
}

// followersWithout returns the live voters whose last report has less room than so many bytes.
func (d *diskRoom) followersWithout(bytes int64) (lacking []node.ID) {
	for _, p := range d.Node.Status().Peers {
		report, hasLittleRoom := d.reports[p.ID]
		if hasLittleRoom && report.FreeBytes < bytes && d.isLiveVoter(&p) {
			lacking = append(lacking, p.ID)
		}
	}
	return lacking
}

func (d *diskRoom) isFull(r roomReport) bool {
	return r.IsFull && d.Clock-r.receivedAt <= d.Ticks(reportLife)
}

// fullMembers returns the members whose disks this leader knows to be full. Each message to such a
// follower renews its report.
func (d *diskRoom) fullMembers() (full []node.ID) {
	if d.IsDiskFull() {
		full = append(full, d.Config.ID)
	}
	for id, report := range d.reports {
		if d.isFull(report) {
			full = append(full, id)
		}
	}
	slices.Sort(full)
	return full
}

func (d *diskRoom) hasMajorityWithout(isExcluded func(roomReport) bool) bool {
	return d.roomOfMajority(func(p *node.PeerStatus) int64 {
		if isExcluded(d.reports[p.ID]) {
			return 0
		}
		return 1
	}) > 0
}

// onPeer handles the question or the notice of a leader, or the report of a follower.
func (d *diskRoom) onPeer(from node.ID, room *node.DiskRoom) {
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

// report sends the room of this member to its leader, which lacks wantedBytes, or zero.
func (d *diskRoom) report(leader node.ID, wantedBytes int64) {
	room := &node.DiskRoom{FreeBytes: ampleBytes, HasDropped: d.shortage.bytes > 0}
	if storage := d.Disk.Shared; storage != nil {
		room.FreeBytes = d.freeBytes(storage)
		wantedBytes = max(wantedBytes, d.shortage.bytes)
		room.IsFull = wantedBytes > 0 && storage.NeedRoom(wantedBytes) || storage.IsFull()
	}
	d.reportedBytes = room.FreeBytes
	d.outbox.Envelope(leader).Room = room
}

// freeBytes returns the room of this follower for new commands, which come after dropped ones.
func (d *diskRoom) freeBytes(storage hooks.SharedStorage) int64 {
	if d.shortage.bytes > 0 {
		return 0
	}
	free, _ := storage.Room()
	return min(max(free, 0), ampleBytes)
}

// allows reports whether the node may get a message.
func (d *diskRoom) allows(message node.Message) bool {
	storage := d.Disk.Shared
	if storage == nil || message.Head().Term < d.Node.Term() {
		return true
	}
	switch m := message.(type) {
	case *node.Heartbeat:
		d.onLeader(storage, &m.Header)
	case *node.AppendEntries:
		d.onLeader(storage, &m.Header)
		return d.allowsEntries(storage, m)
	}
	return true
}

// onLeader keeps the leader informed. The room also changes while the group is idle, because other
// groups and programs use the disk.
func (d *diskRoom) onLeader(storage hooks.SharedStorage, h *node.Header) {
	if d.term != h.Term {
		d.term, d.reportedBytes = h.Term, ampleBytes
		d.endShortage()
	}
	hadDropped := d.shortage.bytes > 0
	if hadDropped {
		_, room := storage.Room()
		if d.shortage.bytes <= room || d.shortage.last != d.Storage.Log().LastIndex() {
			d.endShortage()
		}
	}
	free := d.freeBytes(storage)
	change := free - d.reportedBytes
	if hadDropped || storage.IsFull() || max(change, -change) > free/8 {
		d.report(h.From, 0)
	}
}

// allowsEntries drops entries that do not fit, and all later ones until there is room. The node
// would reject the later ones, and the leader would then repeat them all in each round trip.
func (d *diskRoom) allowsEntries(storage hooks.SharedStorage, m *node.AppendEntries) bool {
	last := d.Storage.Log().LastIndex()
	if m.PrevIndex > last {
		return d.shortage.bytes == 0
	}
	bytes := int64(0)
	for i := range m.Entries {
		if e := &m.Entries[i]; e.Kind == node.EntryCommand {
			bytes += int64(entryBytes + len(e.Data))
		}
	}
	_, room := storage.Room()
	if bytes == 0 || bytes <= room || d.hasEntry(&m.Entries[len(m.Entries)-1]) {
		return true
	}
	d.awaitRoom(m.From, shortage{bytes: bytes, last: last})
	return false
}

func (d *diskRoom) awaitRoom(leader node.ID, s shortage) {
	d.shortage = s
	d.catchUp.Restart() // the member is not ready until it has the committed entries
	d.catchUp.SetLacksRoom(d.term)
	d.report(leader, 0)
}

func (d *diskRoom) endShortage() {
	d.shortage = shortage{}
	d.catchUp.SetLacksRoom(0)
}

// rejectRead returns the rejection of a read that needs entries which this follower has dropped,
// or nil. Clients ask another member, or this one again while its store may still make room.
func (d *diskRoom) rejectRead(c *request.Request, index node.Index) *raftpb.Rejected {
	if d.shortage.bytes == 0 || index <= d.Storage.Log().LastIndex() {
		return nil
	}
	const format = "member %d is behind, because its disk is full: read at another member, or %s"
	if c.Kind == request.Ready && d.IsDiskFull() {
		return reject.New(raftpb.Code_NO_SPACE, raftpb.Outcome_NOT_APPLIED, format, d.Config.ID,
			noSpaceRemedy)
	}
	return reject.ForNow(raftpb.Code_NOT_LEADER, raftpb.Outcome_NOT_APPLIED, format, d.Config.ID,
		noSpaceRemedy)
}

// allowsSnapshot drops the offer of a snapshot that has not fit, until there is more room. Later
// snapshots are tried only if they may fit. Otherwise the leader would fill the disk again and
// again. The first attempt is made in any case, because a file system may compress.
func (d *diskRoom) allowsSnapshot(meta node.SnapshotMeta, size int64) bool {
	storage := d.Disk.Shared
	if storage == nil {
		return true
	}
	_, d.roomBeforeSnapshot = storage.Room()
	d.snapshotBytes = size
	if d.shortage.snapshot == 0 || d.shortage.bytes <= d.roomBeforeSnapshot {
		return true
	}
	return d.shortage.snapshot != meta.Index && size <= d.roomBeforeSnapshot
}

// onSnapshotFailed handles a snapshot that this member could not receive.
func (d *diskRoom) onSnapshotFailed(m *node.InstallSnapshot, err error) {
	storage := d.Disk.Shared
	if storage == nil || !oserror.IsFull(err) {
		return
	}
	_, room := storage.Room()
	// The earlier figure may be from before another program has filled the disk.
	before := min(d.roomBeforeSnapshot, max(room, 0)+d.snapshotBytes)
	d.awaitRoom(m.From, shortage{
		bytes: max(room, before, 0) + 1,
		last:  d.Storage.Log().LastIndex(), snapshot: m.Meta.Index,
	})
}

func (d *diskRoom) hasEntry(e *node.Entry) bool {
	term, err := d.Storage.Log().Term(e.Index)
	return err == nil && term == e.Term
}
