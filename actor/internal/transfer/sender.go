package transfer

import (
	"fmt"
	"hash/crc32"
	"io"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/node"
)

// A Sender is an actor that sends a snapshot to one member. It reports [Sent] to Owner, and stops.
type Sender struct {
	Transfer *Transfer
	Storage  node.Storage
	Owner    *actor.PID
	Snapshot *node.InstallSnapshot
	// Send sends an envelope to the peer. It is safe for concurrent use.
	Send func(*node.PeerEnvelope)
	// Address is the peer's. Routes counts the senders that share the way there.
	Address string
	Routes  *Routes

	reader node.SnapshotReader
	// These are offsets: up to sent, chunks were sent; up to acked, they were acknowledged; up to
	// checksummed, they are in checksum.
	sent, acked, checksummed int64
	checksum                 uint32
	// ends are those of the chunks that are not acknowledged. A chunk that is sent again keeps its
	// bounds, because the receiver may get either copy.
	ends []int64
	// isComplete: the last chunk was sent, and nothing was lost since.
	isComplete       bool
	ticksWithoutAcks int
	// resendDelay is added to resendTicks. It grows with each resend, because the chunks may only
	// be late, and their copies make a slow link slower.
	resendDelay int
}

// Receive handles acknowledgements and ticks. Proto.Actor calls it.
func (s *Sender) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		s.Routes.add(s.Address, 1)
		reader, err := s.Storage.OpenSnapshot(s.Snapshot.Meta)
		if err != nil {
			s.end(ctx, fmt.Errorf("opening it: %w", err))
			return
		}
		s.reader = reader
		s.sendChunks(ctx)
	case *node.SnapshotAck:
		s.Transfer.waiting.Add(-1)
		s.onAck(ctx, m)
	case Tick:
		s.Transfer.waiting.Add(-1)
		s.onTick(ctx)
	case *actor.Stopping:
		s.Routes.add(s.Address, -1)
		if s.reader != nil {
			s.reader.Close()
		}
	}
}

func (s *Sender) onAck(ctx actor.Context, m *node.SnapshotAck) {
	s.ticksWithoutAcks = 0
	switch {
	case m.Done:
		s.end(ctx, nil)
	case m.Failed:
		s.end(ctx, errEnded)
	case m.Received > s.acked && m.Received <= s.reader.Size():
		s.acked = m.Received
		s.sent = max(s.sent, s.acked)
		s.ends = slices.DeleteFunc(s.ends, func(end int64) bool { return end <= s.acked })
		s.sendChunks(ctx)
	}
}

func (s *Sender) onTick(ctx actor.Context) {
	s.ticksWithoutAcks++
	switch {
	case s.ticksWithoutAcks >= TimeoutTicks:
		s.end(ctx, errTimeout)
	case s.ticksWithoutAcks%(resendTicks+s.resendDelay) == 0:
		s.resendDelay = min(s.resendDelay+4*resendTicks, TimeoutTicks-2*resendTicks)
		s.sent, s.isComplete = s.acked, false
		s.sendChunks(ctx)
	}
}

// sendChunks sends as many chunks as may be in flight. An empty snapshot has one chunk, too.
func (s *Sender) sendChunks(ctx actor.Context) {
	size := s.reader.Size()
	for !s.isComplete {
		k, _ := slices.BinarySearch(s.ends, s.sent+1)
		if k == InflightMax {
			return
		}
		if k == len(s.ends) {
			s.ends = append(s.ends, min(s.sent+s.Routes.chunkBytes(s.Address), size))
		}
		data := make([]byte, s.ends[k]-s.sent)
		if _, err := s.reader.ReadAt(data, s.sent); err != nil && err != io.EOF {
			s.end(ctx, fmt.Errorf("reading it: %w", err))
			return
		}
		if s.sent == s.checksummed {
			s.checksum = crc32.Update(s.checksum, castagnoli, data)
			s.checksummed += int64(len(data))
		}
		chunk := &node.SnapshotChunk{
			Snapshot: s.Snapshot, Transfer: s.Transfer.ID, Offset: s.sent, Size: size, Data: data,
		}
		s.sent += int64(len(data))
		if isLast(chunk) {
			chunk.Checksum, s.isComplete = s.checksum, true
		}
		s.Send(&node.PeerEnvelope{Chunk: chunk})
	}
}

func (s *Sender) end(ctx actor.Context, err error) {
	if err != nil {
		err = fmt.Errorf("raft: sending the snapshot at %d: %w", s.Snapshot.Meta.Index, err)
	}
	ctx.Send(s.Owner, &Sent{s.Transfer, err})
	ctx.Stop(ctx.Self())
}
