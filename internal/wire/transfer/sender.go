package transfer

import (
	"cmp"
	"fmt"
	"hash/crc32"
	"io"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/platform/compress"
	"example.com/raftactor/internal/wire/stream"
	"example.com/raftactor/node"
)

// A Sender is an actor that sends a snapshot to one member. It reports [Sent] to Owner, and stops.
type Sender struct {
	Transfer *Transfer
	Storage  node.Storage
	Owner    *actor.PID
	Snapshot *node.InstallSnapshot
	// Send sends an envelope to the peer. Room returns the size of the largest chunk that the link
	// takes now, or zero. Both are safe for concurrent use.
	Send func(*node.PeerEnvelope)
	Room func() int
	// DelayTicks is the time before the first offer.
	DelayTicks   int
	TickInterval time.Duration

	// reader reads the uncompressed data, or the compressed data if the receiver has asked for that,
	// in which case isCompressed is set. compressedSize is the size that the sender offers, and is
	// zero if the snapshot is not compressed or the receiver has declined.
	reader         node.SnapshotReader
	isCompressed   bool
	compressedSize int64
	// These are offsets: up to sent, chunks were sent; up to acked, they were acknowledged; up to
	// checksummed, they are in checksum.
	sent, acked, checksummed int64
	checksum                 uint32
	// isComplete is true if the last chunk was sent, and nothing was lost since.
	isComplete bool

	inflights []inflight
	// inflightMax is the receiver's limit. It is zero until the receiver has accepted the offer.
	inflightMax int
	window      stream.Window
	// offers contains, for each unanswered offer, the value that sent had when the offer was made,
	// oldest first. An offer is an empty chunk that asks how much has arrived.
	offers []int64

	clock clock
	// offerAt is the time of the next offer, unless an acknowledgement arrives before.
	offerAt int
}

// An inflight is a chunk that is not acknowledged.
type inflight struct {
	end    int64
	sentAt int
}

// Receive handles acknowledgements and ticks. Proto.Actor calls it.
func (s *Sender) Receive(ctx actor.Context) {
	switch m := ctx.Message().(type) {
	case *actor.Started:
		s.start(ctx)
	case *node.SnapshotAck:
		s.Transfer.waiting.Add(-1)
		s.onAck(ctx, m)
	case Tick:
		s.Transfer.waiting.Add(-1)
		s.onTick(ctx)
	case *actor.Stopping:
		if s.reader != nil {
			s.reader.Close()
		}
	}
}

func (s *Sender) start(ctx actor.Context) {
	reader, err := openPlain(s.Storage, s.Snapshot.Meta)
	if err != nil {
		s.end(ctx, fmt.Errorf("opening it: %w", err))
		return
	}
	s.reader, s.window, s.clock.now = reader, stream.NewWindow(firstWindowBytes), -s.DelayTicks
	if compress.IsUnpacked(reader) {
		s.compressedSize = compress.Stored(reader).Size()
	}
	s.Transfer.Size.Store(reader.Size())
	s.offerIfDue()
}

func (s *Sender) onTick(ctx actor.Context) {
	if s.clock.now++; s.clock.hasTimedOut() {
		s.end(ctx, errTimeout)
		return
	}
	s.offerIfDue()
	s.sendChunks(ctx) // the link may have room again
}

func (s *Sender) offerIfDue() {
	if s.clock.now < s.offerAt {
		return
	}
	s.offerAt, s.offers = s.clock.now+offerTicks, append(s.offers, s.sent)
	s.Send(&node.PeerEnvelope{Chunk: s.newChunk(0, nil)})
}

func (s *Sender) onAck(ctx actor.Context, m *node.SnapshotAck) {
	s.offerAt = s.clock.now + offerTicks
	switch {
	case m.Done:
		s.end(ctx, nil)
		return
	case m.Failed:
		s.end(ctx, ErrEnded)
		return
	case s.inflightMax == 0:
		s.inflightMax = min(cmp.Or(int(m.ChunksMax), unnamedInflightMax), InflightMax)
		s.offers = nil
		s.clock.onProgress()
		s.chooseForm(m.WantsCompressed)
	case m.WantsCompressed != s.isCompressed: // the peer has restarted with other options
		s.end(ctx, errForgotten)
		return
	case m.Received > s.acked && m.Received <= s.reader.Size():
		s.onProgress(m.Received)
	case len(s.offers) == 0 || m.Received > 0 && m.Received != s.acked: // a stale reply
	case m.Received < s.acked:
		s.end(ctx, errForgotten)
		return
	case s.offers[0] == s.acked:
		s.offers = s.offers[1:]
	default: // an offer has arrived, but earlier chunks have not: resend them
		s.sent, s.isComplete, s.inflights, s.offers = s.acked, false, nil, nil
	}
	s.sendChunks(ctx)
}

// chooseForm selects the uncompressed or the compressed data, according to the receiver's reply to
// the offer.
func (s *Sender) chooseForm(wantsCompressed bool) {
	if !wantsCompressed || s.compressedSize == 0 {
		s.compressedSize = 0
		return
	}
	s.reader, s.isCompressed, s.checksum = compress.Stored(s.reader), true, firstChecksum(true)
	s.Transfer.Size.Store(s.compressedSize)
}

func (s *Sender) onProgress(received int64) {
	for len(s.inflights) > 0 && s.inflights[0].end <= received {
		first := s.inflights[0]
		took := time.Duration(s.clock.now-first.sentAt) * s.TickInterval
		s.window.OnConsumed(first.end-s.acked, took)
		s.acked, s.inflights = first.end, s.inflights[1:]
	}
	s.acked, s.sent = received, max(s.sent, received)
	s.offers = slices.DeleteFunc(s.offers, func(sent int64) bool { return sent < received })
	s.clock.onProgress()
}

// sendChunks sends as many chunks as the receiver, the window and the link allow.
func (s *Sender) sendChunks(ctx actor.Context) {
	for !s.isComplete && len(s.inflights) < s.inflightMax && s.sent-s.acked < s.window.Bytes() {
		room := int64(s.Room())
		if room == 0 {
			return
		}
		data := make([]byte, min(s.window.PartBytes(), room, s.reader.Size()-s.sent))
		if _, err := s.reader.ReadAt(data, s.sent); err != nil && err != io.EOF {
			s.end(ctx, fmt.Errorf("reading it: %w", err))
			return
		}
		chunk := s.newChunk(s.sent, data)
		s.sent += int64(len(data))
		if s.checksummed >= chunk.Offset && s.checksummed < s.sent {
			s.checksum = crc32.Update(s.checksum, castagnoli, data[s.checksummed-chunk.Offset:])
			s.checksummed = s.sent
		}
		if isLast(chunk) {
			chunk.Checksum, s.isComplete = s.checksum, true
		}
		s.inflights = append(s.inflights, inflight{end: s.sent, sentAt: s.clock.now})
		s.Send(&node.PeerEnvelope{Chunk: chunk})
	}
}

func (s *Sender) newChunk(offset int64, data []byte) *node.SnapshotChunk {
	return &node.SnapshotChunk{
		Snapshot: s.Snapshot, Transfer: s.Transfer.ID, Offset: offset, Size: s.reader.Size(),
		Data: data, CompressedSize: s.compressedSize,
	}
}

func (s *Sender) end(ctx actor.Context, err error) {
	if err != nil {
		err = fmt.Errorf("raft: sending the snapshot at %d: %w", s.Snapshot.Meta.Index, err)
	}
	ctx.Send(s.Owner, &Sent{s.Transfer, err})
	ctx.Stop(ctx.Self())
}
