package diskspace

import (
	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/internal/platform/oserror"
	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A shortage records that a follower has dropped entries or a snapshot for lack of disk space. The
// shortage ends when enough space is free, or when the term or the last log index changes. The zero
// value means no shortage.
type shortage struct {
	// bytes is the free space that the follower needs before it tries again.
	bytes int64
	// last was the follower's last log index when the shortage began.
	last node.Index
	// snapshot is the index of the snapshot that did not fit, or zero.
	snapshot node.Index
}

// Allows reports whether a peer's message may be passed to the node. It returns false for entries
// that this follower has no disk space for. It may also report the free space to the leader.
func (t *Tracker) Allows(message node.Message) bool {
	storage := t.member.StorageHooks.Shared
	if storage == nil || message.Head().Term < t.member.Node.Term() {
		return true
	}
	switch m := message.(type) {
	case *node.Heartbeat:
		t.onLeader(storage, &m.Header)
	case *node.AppendEntries:
		t.onLeader(storage, &m.Header)
		return t.allowsEntries(storage, m)
	}
	return true
}

// onLeader reports this follower's free space to the leader if the disk is full, entries were
// dropped, or the space has changed by more than an eighth. It runs for heartbeats, too, because
// other groups and programs use the disk while this group is idle.
func (t *Tracker) onLeader(storage hooks.SharedStorage, h *node.Header) {
	if t.term != h.Term {
		t.term, t.reportedBytes = h.Term, ampleBytes
		t.endShortage()
	}
	hadDropped := t.shortage.bytes > 0
	if hadDropped {
		_, room := storage.Room()
		if t.shortage.bytes <= room || t.shortage.last != t.member.Storage.Log().LastIndex() {
			t.endShortage()
		}
	}
	free := t.freeBytes(storage)
	change := free - t.reportedBytes
	if hadDropped || storage.IsFull() || max(change, -change) > free/8 {
		t.report(h.From, 0)
	}
}

// allowsEntries reports whether the node may receive m. Entries that do not fit on the disk are
// dropped, which leaves a gap before the leader's next entries. If the node saw those entries, it
// would reject them, and the leader would resend everything in each round trip. The later entries
// are therefore dropped, too, until there is space.
func (t *Tracker) allowsEntries(storage hooks.SharedStorage, m *node.AppendEntries) bool {
	last := t.member.Storage.Log().LastIndex()
	if m.PrevIndex > last {
		return t.shortage.bytes == 0
	}
	bytes := int64(0)
	for i := range m.Entries {
		if e := &m.Entries[i]; e.Kind == node.EntryCommand {
			bytes += int64(entryBytes + len(e.Data))
		}
	}
	_, room := storage.Room()
	if bytes == 0 || bytes <= room || t.hasEntry(&m.Entries[len(m.Entries)-1]) {
		return true
	}
	t.awaitSpace(m.From, shortage{bytes: bytes, last: last})
	return false
}

func (t *Tracker) hasEntry(e *node.Entry) bool {
	term, err := t.member.Storage.Log().Term(e.Index)
	return err == nil && term == e.Term
}

func (t *Tracker) awaitSpace(leader node.ID, s shortage) {
	t.shortage = s
	t.catchUp.Restart() // the member is not ready until it has the committed entries
	t.catchUp.SetDiskFull(t.term)
	t.report(leader, 0)
}

func (t *Tracker) endShortage() {
	t.shortage = shortage{}
	t.catchUp.SetDiskFull(0)
}

// report sends this member's free space to the leader. wantedBytes is the size of a command that
// the leader could not accept, or zero. report asks the store to free that much space.
func (t *Tracker) report(leader node.ID, wantedBytes int64) {
	room := &node.DiskRoom{FreeBytes: ampleBytes, HasDropped: t.shortage.bytes > 0}
	if storage := t.member.StorageHooks.Shared; storage != nil {
		room.FreeBytes = t.freeBytes(storage)
		wantedBytes = max(wantedBytes, t.shortage.bytes)
		room.IsFull = wantedBytes > 0 && storage.NeedRoom(wantedBytes) || storage.IsFull()
	}
	t.reportedBytes = room.FreeBytes
	t.outbox.Envelope(leader).Room = room
}

// freeBytes returns this follower's space for new commands, up to ampleBytes. The result is zero
// during a shortage, because the dropped entries must be stored first.
func (t *Tracker) freeBytes(storage hooks.SharedStorage) int64 {
	if t.shortage.bytes > 0 {
		return 0
	}
	free, _ := storage.Room()
	return min(max(free, 0), ampleBytes)
}

// RejectRead returns a rejection if a read needs entries that this follower has dropped for lack of
// disk space, and nil otherwise. The rejection normally lets the client retry, here or at a
// different member. Only a Ready request fails with NO_SPACE, once the store can free no more
// space.
func (t *Tracker) RejectRead(c *request.Request, index node.Index) *raftpb.Rejected {
	if t.shortage.bytes == 0 || index <= t.member.Storage.Log().LastIndex() {
		return nil
	}
	const format = "member %d is behind, because its disk is full: read at another member, or %s"
	if c.Kind == request.Ready && t.member.IsDiskFull() {
		return reject.New(raftpb.Code_NO_SPACE, raftpb.Outcome_NOT_APPLIED, format,
			t.member.Config.ID, Remedy)
	}
	return reject.ForNow(raftpb.Code_NOT_LEADER, raftpb.Outcome_NOT_APPLIED, format,
		t.member.Config.ID, Remedy)
}

// AllowsSnapshot reports whether this follower should receive an offered snapshot. The first
// attempt is always allowed, because the file system may compress the data. After a snapshot has
// failed to fit, the follower waits for more free space, or for a different snapshot that is small
// enough. Otherwise the leader would fill the disk again and again.
func (t *Tracker) AllowsSnapshot(meta node.SnapshotMeta, size int64) bool {
	storage := t.member.StorageHooks.Shared
	if storage == nil {
		return true
	}
	_, t.spaceBeforeSnapshot = storage.Room()
	t.snapshotBytes = size
	if t.shortage.snapshot == 0 || t.shortage.bytes <= t.spaceBeforeSnapshot {
		return true
	}
	return t.shortage.snapshot != meta.Index && size <= t.spaceBeforeSnapshot
}

// OnSnapshotFailed handles a snapshot that this member could not receive. If the disk was full, the
// member waits for more free space than the failed attempt had.
func (t *Tracker) OnSnapshotFailed(m *node.InstallSnapshot, err error) {
	storage := t.member.StorageHooks.Shared
	if storage == nil || !oserror.IsFull(err) {
		return
	}
	_, room := storage.Room()
	// spaceBeforeSnapshot is too high if a different program has filled the disk in the meantime.
	before := min(t.spaceBeforeSnapshot, max(room, 0)+t.snapshotBytes)
	t.awaitSpace(m.From, shortage{
		bytes: max(room, before, 0) + 1,
		last:  t.member.Storage.Log().LastIndex(), snapshot: m.Meta.Index,
	})
}
