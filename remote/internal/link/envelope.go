package link

import "example.com/raftactor/node"

// The kinds of parts of an envelope, after those of messages. A message has the kind of its type.
const (
	partForward uint8 = iota + 64
	partChunk
	partAck
	partChecksum
	partStopped
	partRoom
)

func (c *coder) encodeEnvelope(e *node.PeerEnvelope, forwards []answer) {
	c.data = append(c.data, partEnvelope)
	outer := c.begin()
	c.string(&e.Group)
	uvarint(c, &e.From)
	uvarint(c, &e.To)
	for _, m := range e.Messages {
		c.data = append(c.data, 0)
		kind := len(c.data) - 1
		s := c.begin()
		c.data[kind] = c.message(m)
		c.end(s)
	}
	for i := range forwards {
		c.encodePart(partForward, func() { c.answer(&forwards[i]) })
	}
	if e.Chunk != nil {
		c.encodePart(partChunk, func() { c.chunk(e.Chunk) })
	}
	if e.Ack != nil {
		c.encodePart(partAck, func() { c.ack(e.Ack) })
	}
	if e.Checksum != nil {
		c.encodePart(partChecksum, func() { c.checksum(e.Checksum) })
	}
	if e.Room != nil {
		c.encodePart(partRoom, func() { c.room(e.Room) })
	}
	if e.Stopped {
		c.encodePart(partStopped, func() {})
	}
	c.end(outer)
}

// decodeEnvelope decodes an envelope, and counts the parts of unknown kinds.
func (c *coder) decodeEnvelope() (e *node.PeerEnvelope, forwards []answer, unknown int) {
	e = &node.PeerEnvelope{}
	c.string(&e.Group)
	uvarint(c, &e.From)
	uvarint(c, &e.To)
	c.decodeParts(func(kind uint8) {
		switch {
		case int(kind) < len(newMessage) && kind > 0:
			m := newMessage[kind]()
			c.message(m)
			m.Head().From, m.Head().To = e.From, e.To
			e.Messages = append(e.Messages, m)
		case kind == partForward:
			var f answer
			c.answer(&f)
			forwards = append(forwards, f)
		case kind == partChunk:
			e.Chunk = new(node.SnapshotChunk)
			c.chunk(e.Chunk)
			e.Chunk.Snapshot.From, e.Chunk.Snapshot.To = e.From, e.To
		case kind == partAck:
			e.Ack = new(node.SnapshotAck)
			c.ack(e.Ack)
		case kind == partChecksum:
			e.Checksum = new(node.ResultChecksum)
			c.checksum(e.Checksum)
		case kind == partRoom:
			e.Room = new(node.DiskRoom)
			c.room(e.Room)
		case kind == partStopped:
			e.Stopped = true
		default:
			unknown++
		}
	})
	return e, forwards, unknown
}
