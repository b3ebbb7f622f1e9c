package hooks

import (
	"time"

	"example.com/raftactor/node"
)

// A SharedStorage is a member's part of a store whose members share one log on one disk.
type SharedStorage interface {
	// Room returns how many bytes of commands the member can store now: proposedBytes for commands
	// from clients, and replicatedBytes for entries from its leader.
	Room() (proposedBytes, replicatedBytes int64)
	// NeedRoom asks the store to free space for a command, and reports whether the store has given
	// up.
	NeedRoom(bytes int64) (isFull bool)
	// IsFull reports whether the store refuses commands until an operator makes room.
	IsFull() bool
	// HasOpenedFull reports whether the store has had no room since it was opened. Commands wait
	// while the store tries to free space, but a mere restart must not make a full disk look fixed.
	HasOpenedFull() bool
	// WriteAge returns the time for which the store has been busy with its current write, or zero.
	WriteAge() time.Duration
	// HasBacklog reports whether the store's writes are queuing up, or have done so recently. wait is
	// how long the caller has been waiting.
	HasBacklog(wait time.Duration) bool
	// WritesAlone reports whether the store's latest write contained the records of only one member.
	WritesAlone() bool
	// IsCrowded reports whether many members have recently shared a write.
	IsCrowded() bool
}

// A ScratchStorage has space for scratch files on its volume.
type ScratchStorage interface {
	// UseScratch returns the scratch space of the whole store. From then on, the store expects
	// states that are larger than memory, and lets its log grow with the snapshots.
	UseScratch() Scratch
}

// A MemoryStorage is a storage whose data is lost when its process ends.
type MemoryStorage interface {
	// InMemory only marks the type, and has no effect.
	InMemory()
}

// A SuspendableReader is a [node.SnapshotReader] that can keep its snapshot without an open file.
type SuspendableReader interface {
	// Suspend closes the file until the next read. The snapshot stays readable.
	Suspend()
}

// Storage contains the optional interfaces of a [node.Storage].
type Storage struct {
	// Shared may be nil.
	Shared     SharedStorage
	IsInMemory bool
}

// StorageOf resolves the optional interfaces of a storage. losses lists the interfaces that are
// hidden by wrappers of the storage or its log.
func StorageOf(storage node.Storage) (s Storage, losses []Loss) {
	const unwrap = "add the method Unwrap() node.Storage"
	s.Shared, _ = As[SharedStorage](storage)
	_, s.IsInMemory = As[MemoryStorage](storage)
	switch {
	case s.Shared != nil || s.IsInMemory:
	case Hides[SharedStorage](storage):
		losses = append(losses, NewLoss(storage, "the handling of a full disk, the detection of "+
			"its stalls while the group is idle, and larger batches", unwrap))
	case Hides[MemoryStorage](storage):
		losses = append(losses, NewLoss(storage, "the report that the data is in memory", unwrap))
	}
	if log := storage.Log(); Hides[node.MemoLog](log) {
		losses = append(losses, NewLoss(log, "what the member knows about its peers at a restart, "+
			"and the check of its replay",
			"forward the methods Memo and SetMemo"))
	}
	return s, losses
}
