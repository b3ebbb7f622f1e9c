package remoting

import (
	"cmp"
	"fmt"
	"sync"
	"sync/atomic"

	"example.com/raftactor/node"
	"example.com/raftactor/remote/envelope"
	"example.com/raftactor/remote/remoting/internal/wire"
)

// inbound is the state of the stream from a peer.
type inbound struct {
	// hasEnded reports that the members have been told that the stream's process has ended, so that
	// its late packets must be dropped. It stays set until the port is open again.
	hasEnded atomic.Bool

	// mu is held during deliveries, to keep their order. It guards the remaining fields.
	mu   sync.Mutex
	next position
	// control and bulk are the beginnings of incomplete records.
	control, bulk []byte
}

// receive delivers the records that a packet completes. It drops the invalid ones, and returns the
// first error.
func (p *peer) receive(packet *wire.Packet) (first error) {
	in := &p.in
	in.mu.Lock()
	defer in.mu.Unlock()
	if packet.Stream == in.next.stream && (packet.Position < in.next.bytes || in.hasEnded.Load()) {
		return nil // it comes from an earlier connection
	}
	if in.next != (position{packet.Stream, packet.Position}) && in.next.stream != 0 {
		in.control, in.bulk = nil, nil
		p.abandonRequests()
	}
	in.next = position{packet.Stream, packet.Position + sizeOf(packet.Pieces)}
	p.onHeader(packet, in.next)
	for _, piece := range packet.Pieces {
		first = cmp.Or(first, p.receivePiece(piece))
	}
	return first
}

func (p *peer) receivePiece(piece *wire.Piece) error {
	partial := &p.in.control
	if piece.IsBulk {
		partial = &p.in.bulk
	}
	data := *partial
	*partial = nil
	switch end := uint64(piece.Offset) + uint64(len(piece.Data)); {
	case piece.Size > recordBytesMax:
		return fmt.Errorf("record of %d bytes, want at most %d", piece.Size, recordBytesMax)
	case end > uint64(piece.Size):
		return fmt.Errorf("piece ends at byte %d of a record of %d bytes", end, piece.Size)
	case len(piece.Data) == int(piece.Size):
		data = piece.Data
	case piece.Offset == 0:
		data = append(make([]byte, 0, piece.Size), piece.Data...)
	case int(piece.Offset) == len(data):
		data = append(data, piece.Data...)
	default:
		return nil // the record's beginning was lost
	}
	switch {
	case len(data) < int(piece.Size):
		*partial = data
		return nil
	case piece.ReplyTo != 0:
		return p.receiveReply(piece.ReplyTo, data)
	default:
		return p.receiveEnvelope(data)
	}
}

// receiveReply passes on the reply to a forwarded request, or a part of the answer to a burst.
func (p *peer) receiveReply(number uint64, data []byte) (err error) {
	p.mu.Lock()
	request := p.requests[number]
	p.mu.Unlock()
	switch {
	case request == nil: // abandonRequests has removed it
		return nil
	case len(data) == 0:
		request.Drop()
	default:
		if err = request.Answer(data); err == nil && awaitsAnswers(request) {
			return nil
		}
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.requests, number)
	return err
}

func (p *peer) receiveEnvelope(data []byte) error {
	e, requests, err := envelope.Decode(data)
	if err != nil {
		return err
	}
	e.FromAddress = p.address
	m := p.t.member(e.Group, e.To)
	for _, r := range requests {
		number := r.Number // copied, so that the closure does not keep r.Data in memory
		reply := func(data []byte) { p.reply(number, data) }
		var f node.ForwardedRequest
		var invalid error
		if m != nil {
			m.call(func(inbox node.Receiver) { f, invalid = inbox.NewForward(r.Data, reply) })
		}
		if f == nil || invalid != nil {
			reply(nil)
			err = cmp.Or(err, invalid)
			continue
		}
		e.Forwards = append(e.Forwards, f)
	}
	if m != nil && !m.deliver(e) {
		dropAll(e.Forwards)
	}
	return err
}

// abandonRequests stops waiting for the replies to forwarded requests, because they may have been
// lost in a gap of the stream.
func (p *peer) abandonRequests() {
	p.mu.Lock()
	count := len(p.requests)
	clear(p.requests)
	p.mu.Unlock()
	if count > 0 {
		p.t.eachMember(p.address, (*member).reportUnreachable)
	}
}

// onProcessEnded reports once that the members of a peer have stopped, if it has ever sent a
// packet.
func (p *peer) onProcessEnded() {
	in := &p.in
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.next.stream == 0 || in.hasEnded.Swap(true) {
		return
	}
	in.control, in.bulk = nil, nil
	p.t.eachMember(p.address, func(m *member, id node.ID) {
		m.deliver(&node.PeerEnvelope{
			Group: m.group, From: id, To: m.id, FromAddress: p.address, Stopped: true,
		})
	})
}
