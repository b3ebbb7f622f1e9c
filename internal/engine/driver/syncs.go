package driver

import (
	"slices"
	"time"

	"example.com/raftactor/internal/engine/stats"
	"example.com/raftactor/node"
)

// heldMessages are messages that must wait until writes are durable. Owned by the raft actor.
type heldMessages struct {
	// requested is the newest sync that the node has requested, started the newest that the storage
	// has received, and completed the newest that is durable.
	requested, started, completed uint64
	// inflight are the started syncs that are not complete, in ascending order. Their number is
	// limited by syncsMax. Later ones become one sync.
	inflight []inflightSync
	// latestSyncTime is the time that the latest complete sync has taken.
	latestSyncTime time.Duration
	messages       []heldMessage
	// onSynced reports a sync, and all before it, to the raft actor. It is safe for concurrent use.
	onSynced func(seq uint64, err error)
	stats    *stats.Member
}

// An inflightSync is a sync that started at a time of [stats.Now].
type inflightSync struct {
	seq   uint64
	start time.Duration
}

const (
	syncsMax        = 256
	heldMessagesMax = 1024
)

type heldMessage struct {
	seq     uint64
	message node.Message
}

// add holds a message until the sync seq is complete. If too many wait because the disk hangs, it
// drops the message: the protocol repeats it.
func (b *heldMessages) add(seq uint64, m node.Message) {
	if len(b.messages) < heldMessagesMax {
		b.messages = append(b.messages, heldMessage{seq, m})
	}
}

// startSync starts the requested sync, if there is one, and reports whether it is complete already.
func (b *heldMessages) startSync(storage node.Storage) bool {
	if b.requested <= b.started || len(b.inflight) >= syncsMax {
		return false
	}
	b.started = b.requested
	b.inflight = append(b.inflight, inflightSync{b.started, stats.Now()})
	return storage.Sync(b.started, b.onSynced)
}

// complete releases the messages up to the sync seq, which was complete at a time of [stats.Now].
// Messages are in ascending order of their syncs.
func (b *heldMessages) complete(seq uint64, at time.Duration, out *peerMessages) {
	b.completed = max(b.completed, seq)
	completed := 0
	for completed < len(b.inflight) && b.inflight[completed].seq <= b.completed {
		b.stats.RecordSync(b.inflight[completed].start, at)
		b.latestSyncTime = at - b.inflight[completed].start
		completed++
	}
	b.inflight = slices.Delete(b.inflight, 0, completed)
	released := 0
	for released < len(b.messages) && b.messages[released].seq <= b.completed {
		out.add(b.messages[released].message)
		released++
	}
	b.messages = slices.Delete(b.messages, 0, released)
}

// syncDone: all writes up to seq are durable, or have failed with err.
type syncDone struct {
	seq  uint64
	err  error
	time time.Duration // of stats.Now, or zero
}

func (*syncDone) IgnoreDeadLetterLogging() {}
