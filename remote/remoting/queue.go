package remoting

import (
	"errors"
	"fmt"

	"example.com/raftactor/node"
	"example.com/raftactor/remote/remoting/internal/wire"
)

const (
	// packetBytes is the size of a full packet. The rest of remoting's frame is left for the
	// application's messages.
	packetBytes = 128 << 10
	// inflightBytesMax limits the unacknowledged bytes, behind which a heartbeat may have to wait.
	// The control lane may exceed it by one packet.
	inflightBytesMax = 512 << 10
	// The bulk lane has room for the 16 MiB of entries and the 32 MiB of a snapshot that a leader
	// sends without waiting.
	bulkBytesMax, controlBytesMax = 64 << 20, 4 << 20
	recordBytesMax                = 2 * commandBytesMax
	// overheadBytes is added to the size of each record and piece, so that empty ones count, too.
	overheadBytes = 64
)

var (
	errTooLarge = fmt.Errorf("a message exceeds the limit of %d bytes", recordBytesMax)
	errFull     = errors.New("the queue is full")
)

// A record is an encoded envelope, or the reply to a forwarded request.
type record struct {
	data    []byte
	isBulk  bool
	mayWait bool   // the record may wait for noticeDelay, to share a packet
	replyTo uint64 // zero for an envelope
	// request is the forwarded request in the envelope, or nil. Its reply will name number.
	request node.ForwardedRequest
	number  uint64
}

// A queue contains the records that wait for a peer, and cuts them into pieces. The zero value is
// empty.
type queue struct {
	control, bulk lane
	// isUrgent reports that some queued record must be sent without waiting for further records.
	isUrgent bool
}

type lane struct {
	records []record
	offset  int // the offset of the next piece in the first record
	bytes   int
}

func (q *queue) add(r record) error {
	l, bytesMax := &q.control, controlBytesMax
	if r.isBulk {
		l, bytesMax = &q.bulk, bulkBytesMax
	}
	size := len(r.data) + overheadBytes
	switch {
	case len(r.data) > recordBytesMax:
		return errTooLarge
	case l.bytes+size > bytesMax:
		return errFull
	}
	l.records, l.bytes = append(l.records, r), l.bytes+size
	q.isUrgent = q.isUrgent || !r.mayWait
	return nil
}

func (q *queue) isEmpty() bool { return q.control.bytes+q.bulk.bytes == 0 }

// take removes the pieces of the next packet. No bulk record overtakes a control record.
func (q *queue) take(inflightBytes int) []*wire.Piece {
	room := inflightBytesMax - inflightBytes
	pieces := q.control.take(nil, min(packetBytes, room+packetBytes))
	pieces = q.bulk.take(pieces, min(packetBytes, room)-int(sizeOf(pieces)))
	q.isUrgent = !q.isEmpty()
	return pieces
}

func (l *lane) take(pieces []*wire.Piece, room int) []*wire.Piece {
	for len(l.records) > 0 && room > 0 {
		r := l.records[0]
		data := r.data[l.offset:min(len(r.data), l.offset+room)]
		pieces = append(pieces, &wire.Piece{
			IsBulk: r.isBulk, ReplyTo: r.replyTo,
			Size: uint32(len(r.data)), Offset: uint32(l.offset), Data: data,
		})
		room -= len(data) + overheadBytes
		l.offset += len(data)
		if l.offset == len(r.data) {
			l.records[0] = record{}
			l.records, l.offset, l.bytes = l.records[1:], 0, l.bytes-len(r.data)-overheadBytes
		}
	}
	return pieces
}

// clear empties the queue, and returns its forwarded requests, which now can never arrive.
func (q *queue) clear() (unsent []node.ForwardedRequest) {
	for _, r := range q.bulk.records {
		if r.request != nil {
			unsent = append(unsent, r.request)
		}
	}
	*q = queue{}
	return unsent
}

// sizeOf returns the distance by which pieces advance the position in their stream.
func sizeOf(pieces []*wire.Piece) (size uint64) {
	for _, piece := range pieces {
		size += uint64(len(piece.Data) + overheadBytes)
	}
	return size
}
