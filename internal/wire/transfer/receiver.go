package transfer

import (
	"errors"
	"fmt"
	"hash/crc32"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/node"
)

// A Receiver is an actor that writes a snapshot from another member to the storage. It reports
// [Received] to Owner, and stops.
type Receiver struct {
	Transfer *Transfer
	Storage  node.Storage
	Owner    *actor.PID
	Snapshot *node.InstallSnapshot
	// Send sends an envelope to the peer. It is safe for concurrent use.
	Send func(*node.PeerEnvelope)
	// Running counts the receivers that have not stopped.
	Running *atomic.Int64
	// ChunksMax is the number of chunks that the sender may have in flight.
	ChunksMax uint32
	// IsCompressed asks for the compressed form, which the sender has offered.
	IsCompressed bool

	writer   node.SnapshotWriter
	received int64
	checksum uint32
	clock    clock
}

// Receive handles chunks and ticks. Proto.Actor calls it.
func (r *Receiver) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		writer, err := r.Storage.CreateSnapshot(r.Snapshot.Meta)
		if err != nil {
			r.end(ctx, nil, fmt.Errorf("creating it: %w", err))
			return
		}
		r.writer, r.checksum = writer, firstChecksum(r.IsCompressed)
	case *node.SnapshotChunk:
		r.Transfer.waiting.Add(-1)
		r.onChunk(ctx, m)
	case Tick:
		r.Transfer.waiting.Add(-1)
		if r.clock.now++; r.clock.hasTimedOut() {
			r.end(ctx, nil, errTimeout)
		}
	case *actor.Stopping:
		if r.writer != nil {
			r.writer.Abort()
		}
	case *actor.Stopped:
		r.Running.Add(-1)
	}
}

// onChunk writes a chunk if it is the next one, and acknowledges what has arrived.
func (r *Receiver) onChunk(ctx actor.Context, c *node.SnapshotChunk) {
	if c.Offset != r.received || c.Offset+int64(len(c.Data)) > c.Size {
		r.acknowledge()
		return
	}
	if _, err := r.writer.Write(c.Data); err != nil {
		r.end(ctx, nil, fmt.Errorf("writing it: %w", err))
		return
	}
	r.checksum = crc32.Update(r.checksum, castagnoli, c.Data)
	r.received += int64(len(c.Data))
	r.Transfer.Bytes.Store(r.received)
	r.clock.onProgress()
	switch {
	case !isLast(c):
		r.acknowledge()
	case r.checksum != c.Checksum:
		r.end(ctx, nil, errors.New("it arrived corrupted"))
	default:
		handle, err := r.writer.Commit()
		r.end(ctx, handle, err)
	}
}

func (r *Receiver) acknowledge() {
	r.Send(&node.PeerEnvelope{Ack: &node.SnapshotAck{
		Transfer: r.Transfer.ID, Received: r.received, ChunksMax: r.ChunksMax,
		WantsCompressed: r.IsCompressed,
	}})
}

func (r *Receiver) end(ctx actor.Context, handle any, err error) {
	if err != nil {
		err = fmt.Errorf("raft: receiving the snapshot at %d: %w", r.Snapshot.Meta.Index, err)
	}
	ctx.Send(r.Owner, &Received{r.Transfer, r.Snapshot, handle, err, r.received})
	ctx.Stop(ctx.Self())
}
