package diskspace

import (
	"example.com/raftactor/internal/engine/hooks"
	"example.com/raftactor/internal/engine/reject"
	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/internal/platform/oserror"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A shortage makes a follower wait for room. It also ends with the term, and when the log changes.
// The zero value is no shortage.
type shortage struct {
	// bytes is the room at which the follower tries again.
	bytes int64
	// last is the end of its log, and snapshot the index of the snapshot that did not fit, or zero.
	last, snapshot node.Index
}

// Allows reports whether the node may get a message.
func (d *Tracker) Allows(message node.Message) bool {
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
func (d *Tracker) onLeader(storage hooks.SharedStorage, h *node.Header) {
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
func (d *Tracker) allowsEntries(storage hooks.SharedStorage, m *node.AppendEntries) bool {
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

func (d *Tracker) hasEntry(e *node.Entry) bool {
	term, err := d.Storage.Log().Term(e.Index)
	return err == nil && term == e.Term
}

func (d *Tracker) awaitRoom(leader node.ID, s shortage) {
	d.shortage = s
	d.catchUp.Restart() // the member is not ready until it has the committed entries
	d.catchUp.SetLacksRoom(d.term)
	d.report(leader, 0)
}

func (d *Tracker) endShortage() {
	d.shortage = shortage{}
	d.catchUp.SetLacksRoom(0)
}

// report sends the room of this member to its leader, which lacks wantedBytes, or zero.
func (d *Tracker) report(leader node.ID, wantedBytes int64) {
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
func (d *Tracker) freeBytes(storage hooks.SharedStorage) int64 {
	if d.shortage.bytes > 0 {
		return 0
	}
	free, _ := storage.Room()
	return min(max(free, 0), ampleBytes)
}

// RejectRead returns the rejection of a read that needs entries which this follower has dropped,
// or nil. Clients ask another member, or this one again while its store may still make room.
func (d *Tracker) RejectRead(c *request.Request, index node.Index) *raftpb.Rejected {
	if d.shortage.bytes == 0 || index <= d.Storage.Log().LastIndex() {
		return nil
	}
	const format = "member %d is behind, because its disk is full: read at another member, or %s"
	if c.Kind == request.Ready && d.IsDiskFull() {
		return reject.New(raftpb.Code_NO_SPACE, raftpb.Outcome_NOT_APPLIED, format, d.Config.ID,
			Remedy)
	}
	return reject.ForNow(raftpb.Code_NOT_LEADER, raftpb.Outcome_NOT_APPLIED, format, d.Config.ID,
		Remedy)
}

// AllowsSnapshot drops the offer of a snapshot that has not fit, until there is more room. Later
// snapshots are tried only if they may fit. Otherwise the leader would fill the disk again and
// again. The first attempt is made in any case, because a file system may compress.
func (d *Tracker) AllowsSnapshot(meta node.SnapshotMeta, size int64) bool {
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

// OnSnapshotFailed handles a snapshot that this member could not receive.
func (d *Tracker) OnSnapshotFailed(m *node.InstallSnapshot, err error) {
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
