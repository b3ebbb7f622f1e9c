package transfer

import (
	"errors"
	"hash/crc32"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/async"
	"example.com/raftactor/node"
)

const (
	// ChunkBytes is the size of a chunk. The transfers to one address divide it among them,
	// down to chunkBytesMin.
	ChunkBytes, chunkBytesMin = 256 << 10, 4 << 10
	// InflightMax limits the chunks that are not acknowledged.
	InflightMax = 8
	// WaitingMax limits the messages that wait for a sender or a receiver whose storage hangs.
	WaitingMax = 2 * InflightMax
	// TimeoutTicks is the time without progress after which a transfer fails.
	TimeoutTicks = 100
	resendTicks  = 10
)

var (
	errEnded   = errors.New("the other member has ended the transfer")
	errTimeout = errors.New("timed out")
)

var castagnoli = crc32.MakeTable(crc32.Castagnoli)

// A Transfer is one attempt to send a snapshot from or to Peer. ID numbers the sender's attempts.
type Transfer struct {
	Peer node.ID
	ID   uint64
	// PID is the sender or the receiver.
	PID *actor.PID
	// IsDone: the received snapshot is durable. Owned by the raft actor.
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
	async.Post(system, t.PID, message)
}

// Matches reports whether a chunk belongs to the transfer, which may be nil.
func (t *Transfer) Matches(e *node.PeerEnvelope) bool {
	return t != nil && t.Peer == e.From && t.ID == e.Chunk.Transfer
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
