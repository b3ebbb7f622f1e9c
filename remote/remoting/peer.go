package remoting

import (
	"context"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"
	"google.golang.org/protobuf/proto"

	"example.com/raftactor/node"
	"example.com/raftactor/remote/remoting/internal/wire"
)

// noticeDelay is how long a commit notice (a message with only the commit index) waits to share a
// packet. Under load, entries follow soon, and the notices would otherwise be a third of all
// packets.
const noticeDelay = time.Millisecond

// A peer is the transport of another actor system. Its goroutine connects to it (connect.go), and
// sends the queued records. Remoting's goroutines deliver its packets (receive.go).
type peer struct {
	t       *Transport
	address string
	pid     *actor.PID
	// stream and lastRequest are random, because an acknowledgement or a reply may be meant for an
	// earlier process at this address.
	stream      uint64
	lastRequest atomic.Uint64
	wakeUps     chan struct{}
	noticeTimer *time.Timer // calls flush
	isUsed      bool        // guarded by t.mu
	in          inbound
	outage      outage // owned by the goroutine

	mu sync.Mutex // guards the remaining fields

	phase phase
	// failure is the reason why the peer accepts no records, or nil. It is nil during the first
	// attempt to connect. isFailureNew asks the goroutine to drop the queue, and to report that.
	failure      error
	isFailureNew bool
	queue        queue
	// requests are the forwarded requests without a complete reply, by number.
	requests map[uint64]node.ForwardedRequest
	// sent and acked are positions in the stream to the peer. Invariant: acked <= sent.
	sent, acked uint64
	// silentTicks counts the ticks for which an acknowledgement has been awaited.
	silentTicks int
	// received is the end of the peer's last packet, and reported is the last position that was
	// acknowledged to the peer.
	received, reported position
	// isPosted reports that a message is waiting in remoting's queue.
	isPosted             bool
	isAckDue, isHelloDue bool
}

// A position is a place in a stream.
type position struct{ stream, bytes uint64 }

func newPeer(t *Transport, address string) *peer {
	p := &peer{
		t: t, address: address, pid: actor.NewPID(address, processName), stream: rand.Uint64() | 1,
		wakeUps: make(chan struct{}, 1), requests: map[uint64]node.ForwardedRequest{},
	}
	p.lastRequest.Store(rand.Uint64() / 2)
	p.noticeTimer = time.AfterFunc(noticeDelay, p.flush)
	return p
}

func (p *peer) wake() {
	select {
	case p.wakeUps <- struct{}{}:
	default:
	}
}

func (p *peer) isUnreachable() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.failure != nil
}

// enqueue queues a record, or returns the reason why it will never arrive.
func (p *peer) enqueue(r record) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.failure != nil {
		return p.failure
	}
	if r.mayWait && p.queue.isEmpty() {
		p.noticeTimer.Reset(noticeDelay)
	}
	if err := p.queue.add(r); err != nil {
		return err
	}
	if r.request != nil {
		p.requests[r.number] = r.request
	}
	p.wakeIfDue()
	return nil
}

// flush makes the queued records due, so that they stop waiting for further records.
func (p *peer) flush() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.queue.isUrgent = !p.queue.isEmpty()
	p.wakeIfDue()
}

// reply queues the reply to a forwarded request. Raft does not repeat a reply. If the reply does
// not fit, the stream therefore gets a gap, from which the peer learns of the loss.
func (p *peer) reply(number uint64, data []byte) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.phase == probing && p.failure != nil {
		return // drop it: the peer will see a gap in the stream anyway
	}
	if err := p.queue.add(record{isBulk: true, replyTo: number, data: data}); err != nil {
		p.fail(err)
		go p.t.warnOfDrop(fmt.Errorf("reply of %d bytes to %s: %w", len(data), p.address, err))
	}
	p.wake()
}

// post passes the next message to remoting, if one is due.
func (p *peer) post() {
	packet, isHello := p.nextMessage()
	var message proto.Message
	switch {
	case packet != nil:
		message = wrap(packet)
	case isHello:
		message = p.t.newHello()
	default:
		return
	}
	p.t.remote.SendMessage(p.pid, nil, &trackedMessage{message, sync.OnceFunc(p.onEncoded)}, nil, 0)
}

func (p *peer) nextMessage() (packet *wire.Packet, isHello bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.isPosted || p.phase == probing || p.isFailureNew {
		return nil, false
	}
	var pieces []*wire.Piece
	if p.phase == connected {
		pieces = p.queue.take(int(p.sent - p.acked))
	}
	if len(pieces) == 0 && !p.isAckDue {
		p.isPosted, p.isHelloDue = p.isHelloDue, false
		return nil, p.isPosted
	}
	packet = &wire.Packet{
		Version: version, From: p.t.self.Address,
		Stream: p.stream, Position: p.sent, Pieces: pieces,
		AckedStream: p.received.stream, AckedPosition: p.received.bytes,
		WantsAck: p.phase != connected,
	}
	if p.queue.isEmpty() {
		p.noticeTimer.Stop()
	}
	p.sent += sizeOf(pieces)
	p.reported, p.isAckDue, p.isPosted = p.received, false, true
	return packet, false
}

func (p *peer) onEncoded() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.isPosted = false
	p.wakeIfDue()
}

// wakeIfDue wakes the goroutine if it has something to send. The caller holds mu.
func (p *peer) wakeIfDue() {
	if !p.isPosted && (p.isAckDue || p.isHelloDue || p.queue.isUrgent) {
		p.wake()
	}
}

func (p *peer) onHello() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.isAckDue = true
	p.wake()
}

// onHeader records the end of a received packet, and the acknowledgement in it.
func (p *peer) onHeader(packet *wire.Packet, end position) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.received = end
	if packet.AckedStream == p.stream && packet.AckedPosition <= p.sent {
		if packet.AckedPosition > p.acked {
			p.acked, p.silentTicks = packet.AckedPosition, 0
		}
		if p.phase == greeting && p.acked == p.sent {
			p.phase, p.failure, p.silentTicks = connected, nil, 0
			p.isHelloDue = false
		}
	}
	if packet.WantsAck || p.phase == greeting || end.bytes-p.reported.bytes >= packetBytes {
		p.isAckDue = true
	}
	p.wakeIfDue()
}

// drain waits until the peer has acknowledged all records, or is unreachable.
func (p *peer) drain(ctx context.Context) error {
	for !p.isDrained() {
		if err := sleep(ctx, 5*time.Millisecond); err != nil {
			return err
		}
	}
	return nil
}

func (p *peer) isDrained() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.failure != nil || p.queue.isEmpty() && p.acked == p.sent
}

func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
