package link

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"strings"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	"example.com/raftactor/node"
)

// Versions of the protocol that this package speaks. PROTOCOL.md describes them.
const (
	versionMin = 2
	versionMax = 2
)

// Preamble is the start of each connection, in place of that of HTTP/2, so that both can use one
// port. With TLS it follows the TLS handshake.
const Preamble = "RAFTLINK"

// The kinds of parts of a frame.
const (
	partHello uint8 = iota + 1
	partRefusal
	partEnvelope
	partAnswer
	partActorMessage
)

// The kinds of parts of an envelope, after those of messages. A message has the kind of its type.
const (
	partForward uint8 = iota + 64
	partChunk
	partAck
	partChecksum
	partStopped
)

// An answer is the reply to a forwarded request, or such a request. The follower numbers them.
type answer struct {
	number uint64
	// data is empty if no member has received the request, and none will.
	data []byte
}

func (c *coder) answer(a *answer) {
	uvarint(c, &a.number)
	c.bytes(&a.data)
}

// encodePart appends a part to a frame or an envelope.
func (c *coder) encodePart(kind uint8, fields func()) {
	c.data = append(c.data, kind)
	s := c.begin()
	fields()
	c.end(s)
}

// partsMax limits the parts of a frame, because each part needs more memory than bytes.
const partsMax = 1 << 16

// decodeParts calls decode with each part of a frame or an envelope, until one is malformed.
func (c *coder) decodeParts(decode func(kind uint8)) {
	for len(c.data) > 0 {
		kind := c.data[0]
		c.data = c.data[1:]
		s := c.begin()
		if c.parts++; c.parts > partsMax {
			c.fail()
		}
		if !c.failed {
			decode(kind)
		}
		if c.failed {
			return
		}
		c.end(s)
	}
}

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
		case kind == partStopped:
			e.Stopped = true
		default:
			unknown++
		}
	})
	return e, forwards, unknown
}

// An actorMessage is a message between an actor or client and a raft actor in another system.
type actorMessage struct {
	kind actorMessageKind
	// to is the receiver's name, and from that of the sender or the watcher, or empty. Both sides
	// know each other by these names, and not by addresses. requestID belongs to the PID of the
	// client's actor.
	to, from  string
	requestID uint32
	// name is the full name of the protobuf message, and data the encoded message.
	name string
	data []byte
}

type actorMessageKind uint8

const (
	userMessage actorMessageKind = iota
	watchMessage
	unwatchMessage
	terminatedMessage
	// undeliveredMessage reports that there is no such raft actor.
	undeliveredMessage
)

func (c *coder) actorMessage(m *actorMessage) {
	uvarint(c, &m.kind)
	c.string(&m.to)
	c.string(&m.from)
	uvarint(c, &m.requestID)
	c.string(&m.name)
	c.bytes(&m.data)
	if max(len(m.to), len(m.from), len(m.name)) > nameBytesMax {
		c.fail()
	}
}

// nameBytesMax limits the name of an actor or a message.
const nameBytesMax = 1 << 10

// prefixBytes is the size of the length before each frame.
const prefixBytes = 4

// newFrame returns an encoder for a frame, which reuses a buffer.
func newFrame(buffer []byte) *coder { return &coder{data: append(buffer[:0], 0, 0, 0, 0)} }

// frame returns the encoded frame.
func (c *coder) frame() []byte {
	binary.LittleEndian.PutUint32(c.data, uint32(len(c.data)-prefixBytes))
	return c.data
}

// A frameReader reads frames from a connection.
type frameReader struct {
	in       *bufio.Reader
	bytesMax int
	limited  io.LimitedReader
	buffer   bytes.Buffer
	// readLarge reads a frame of more than smallBytesMax, unless it is nil.
	readLarge func(length int) (*coder, error)
}

const (
	readBufferBytes = 64 << 10
	smallBytesMax   = 320 << 10 // more than any frame with several items
	// keptBytesMax is the largest buffer that a connection keeps for the next frame.
	keptBytesMax = 1 << 20
)

func newFrameReader(conn io.Reader, bytesMax int) *frameReader {
	return &frameReader{in: bufio.NewReaderSize(conn, readBufferBytes), bytesMax: bytesMax}
}

// read returns the next frame, which is valid until the next call. Its memory grows only as the
// bytes arrive.
func (r *frameReader) read() (*coder, error) {
	prefix, err := r.in.Peek(prefixBytes)
	if err != nil {
		return nil, err
	}
	length := binary.LittleEndian.Uint32(prefix)
	if int64(length) > int64(r.bytesMax) {
		return nil, fmt.Errorf("%w: %d bytes, at most %d", errMalformed, length, r.bytesMax)
	}
	_, _ = r.in.Discard(prefixBytes) // they are in the buffer
	if length > smallBytesMax && r.readLarge != nil {
		return r.readLarge(int(length))
	}
	if r.buffer.Reset(); r.buffer.Cap() > keptBytesMax {
		r.buffer = bytes.Buffer{}
	}
	r.limited = io.LimitedReader{R: r.in, N: int64(length)}
	if _, err := r.buffer.ReadFrom(&r.limited); err != nil {
		return nil, err
	}
	if r.limited.N > 0 {
		return nil, io.ErrUnexpectedEOF
	}
	return &coder{decodes: true, data: r.buffer.Bytes()}, nil
}

// messagePackage is the protobuf package of the messages of raft actors. Nothing else is decoded.
const messagePackage protoreflect.FullName = "raftactor.v1"

// DecodeRequest decodes a request to a raft actor. Unlike replies, requests have no lists, so they
// need little more memory than bytes.
func DecodeRequest(name string, data []byte) (proto.Message, error) {
	switch protoreflect.FullName(name).Name() {
	case "Propose", "OpenSession", "Query", "AwaitReady", "Subscribe", "GrantCredit", "Unsubscribe",
		"ChangeMembers", "TransferLeadership", "TakeSnapshot", "ReadSnapshot", "GetStatus":
		return DecodeMessage(name, data)
	}
	return nil, fmt.Errorf("%q is no request that this version knows", name)
}

// DecodeMessage decodes a message of a raft actor.
func DecodeMessage(name string, data []byte) (proto.Message, error) {
	fullName := protoreflect.FullName(name)
	if fullName.Parent() != messagePackage {
		return nil, fmt.Errorf("%q is no message of a raft actor", name)
	}
	kind, err := protoregistry.GlobalTypes.FindMessageByName(fullName)
	if err != nil {
		return nil, fmt.Errorf("%q is not known to this version", name)
	}
	if CountParts(data, 1) > partsMax {
		return nil, fmt.Errorf("%q has more than %d parts", name, partsMax)
	}
	message := kind.New().Interface()
	return message, proto.Unmarshal(data, message)
}

// CountParts counts the fields with a length in an encoded protobuf message, down to a depth. An
// empty one needs 2 bytes there, and a hundred in memory.
func CountParts(data []byte, depth int) (count int) {
	for len(data) > 0 && depth > 0 {
		number, kind, n := protowire.ConsumeTag(data)
		if n < 0 {
			return count // Unmarshal returns the error
		}
		data = data[n:]
		if kind == protowire.BytesType {
			part, _ := protowire.ConsumeBytes(data)
			count += 1 + CountParts(part, depth-1)
		}
		if n = protowire.ConsumeFieldValue(number, kind, data); n < 0 {
			return count
		}
		data = data[n:]
	}
	return count
}

// NewRejected returns a raftactor.v1.Rejected as the reply to a request, which may be nil.
func NewRejected(request proto.Message, code, outcome protoreflect.Name,
	detail string,
) proto.Message {
	kind, err := protoregistry.GlobalTypes.FindMessageByName(messagePackage + ".Rejected")
	if err != nil {
		return nil // there is no raft actor in this program
	}
	m := kind.New()
	fields := m.Descriptor().Fields()
	for name, value := range map[protoreflect.Name]protoreflect.Name{
		"code":    code,
		"outcome": outcome,
	} {
		f := fields.ByName(name)
		m.Set(f, protoreflect.ValueOfEnum(f.Enum().Values().ByName(value).Number()))
	}
	m.Set(fields.ByName("detail"), protoreflect.ValueOfString(strings.ToValidUTF8(detail, "?")))
	if tagged, ok := request.(interface{ GetTag() uint64 }); ok {
		m.Set(fields.ByName("tag"), protoreflect.ValueOfUint64(tagged.GetTag()))
	}
	return m.Interface()
}
