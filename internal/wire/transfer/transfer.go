package transfer

import (
	"errors"
	"hash/crc32"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/compress"
	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/internal/wire/stream"
	"example.com/raftactor/node"
)

const (
	// ChunkBytes limits the size of a chunk.
	ChunkBytes = stream.PartBytesMax
	// InflightMax limits the chunks that are not acknowledged. unnamedInflightMax applies instead
	// if a receiver names no limit, because its transport omits ChunksMax.
	InflightMax, unnamedInflightMax = stream.WindowBytesMax / ChunkBytes, 8
	// WaitingMax limits the messages that wait for a sender or a receiver whose storage hangs.
	WaitingMax = 2 * InflightMax
	// firstWindowBytes is small, because the transfers of many groups may begin on one slow link.
	firstWindowBytes = 64 << 10

	// TimeoutTicks is the time without progress after which a new transfer fails. A transfer that
	// has already run for some time waits outageFactor times its running time, up to
	// outageTicksMax.
	TimeoutTicks                 = 100
	outageFactor, outageTicksMax = 10, 12_000
	// offerTicks is the silence after which a sender repeats its offer.
	offerTicks = 10
)

var (
	// ErrEnded is the error of a sender whose receiver has failed.
	ErrEnded     = errors.New("the other member has ended the transfer")
	errForgotten = errors.New("the other member has lost the chunks that it had received")
	errTimeout   = errors.New("timed out")
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// firstChecksum returns the initial value of the checksum. It differs for compressed and
// uncompressed data, so that a receiver never stores a form that it has not asked for: a chunk may
// reach a process that has just restarted with different options.
func firstChecksum(isCompressed bool) uint32 {
	if isCompressed {
		return 1
	}
	return 0
}

// openPlain opens a snapshot, and decompresses it if necessary.
func openPlain(storage node.Storage, meta node.SnapshotMeta) (node.SnapshotReader, error) {
	stored, err := storage.OpenSnapshot(meta)
	if err != nil {
		return nil, err
	}
	plain, err := compress.Plain(stored)
	if err != nil {
		_ = stored.Close() // it was only read
	}
	return plain, err
}

// A Transfer is one attempt to send a snapshot from or to Peer. ID numbers the sender's attempts.
type Transfer struct {
	Peer node.ID
	ID   uint64
	// Index is the index of the snapshot. IsIncoming is true if this member receives it.
	Index      node.Index
	IsIncoming bool
	// Size is the size of the snapshot, and Bytes is how much of it the receiver has written.
	Size, Bytes atomic.Int64
	// Address is the receiver's address in an outgoing transfer. It may change during an outage.
	Address atomic.Pointer[string]
	// PID is the sender or the receiver.
	PID *actor.PID
	// IsDone is true once the received snapshot is durable. Owned by the raft actor.
	IsDone  bool
	waiting atomic.Int64
}

// Deliver sends a chunk, an acknowledgement or a [Tick] to the actor. It drops the message if too
// many wait: the other member repeats it.
func (t *Transfer) Deliver(system *actor.ActorSystem, message any) {
	if t.waiting.Add(1) > WaitingMax {
		t.waiting.Add(-1)
		return
	}
	delivery.Post(system, t.PID, message)
}

// Matches reports whether a chunk belongs to the transfer, which may be nil.
func (t *Transfer) Matches(e *node.PeerEnvelope) bool {
	return t != nil && t.Peer == e.From && t.ID == e.Chunk.Transfer
}

// A clock counts the ticks since the start of a sender or a receiver.
type clock struct{ now, progressAt int }

func (c *clock) onProgress() { c.progressAt = c.now }

func (c *clock) hasTimedOut() bool {
	return c.now-c.progressAt >= min(max(outageFactor*c.progressAt, TimeoutTicks), outageTicksMax)
}

// A Tick reports that one tick has passed.
type Tick struct{}

// IgnoreDeadLetterLogging keeps it out of Proto.Actor's logs.
func (Tick) IgnoreDeadLetterLogging() {}

// Sent reports the end of a [Sender].
type Sent struct {
	Transfer *Transfer
	Err      error
}

// IgnoreDeadLetterLogging keeps it out of Proto.Actor's logs.
func (*Sent) IgnoreDeadLetterLogging() {}

// Received reports the end of a [Receiver]. The snapshot is durable unless Err is set.
type Received struct {
	Transfer *Transfer
	Snapshot *node.InstallSnapshot
	Handle   any
	Err      error
	Bytes    int64
}

// IgnoreDeadLetterLogging keeps it out of Proto.Actor's logs.
func (*Received) IgnoreDeadLetterLogging() {}

func isLast(c *node.SnapshotChunk) bool { return c.Offset+int64(len(c.Data)) >= c.Size }
