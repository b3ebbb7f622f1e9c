package link

// An actorMessage is a message between an actor or client and a raft actor in another system.
type actorMessage struct {
	kind actorMessageKind
	// to is the receiver's name, and from is the name of the sender or the watcher, or empty. Both
	// sides know each other by these names, not by addresses. requestID is the RequestId in the PID
	// of the requesting actor.
	to, from  string
	requestID uint32
	// name is the full name of the protobuf message, and data the encoded message.
	name string
	data []byte
	// headers are the headers of a request's envelope, which its reply repeats.
	headers headers
	// posted is the original message on the sender's side, kept in case it has to be sent through
	// remoting instead.
	posted any
}

type actorMessageKind uint8

const (
	userMessage actorMessageKind = iota
	watchMessage
	unwatchMessage
	terminatedMessage
	// undeliveredMessage tells the sender that the raft actor which it has addressed does not exist.
	undeliveredMessage
)

func (c *coder) actorMessage(m *actorMessage) {
	c.uvarint(&m.kind)
	c.string(&m.to)
	c.string(&m.from)
	c.uvarint(&m.requestID)
	c.string(&m.name)
	c.bytes(&m.data)
	if c.decodes || len(m.headers) > 0 {
		c.bytes((*[]byte)(&m.headers))
	}
	if max(len(m.to), len(m.from), len(m.name)) > nameBytesMax {
		c.fail()
	}
}

// nameBytesMax limits the name of an actor or a message.
const nameBytesMax = 1 << 10

func (m *actorMessage) item() item {
	bytes := itemBytes + len(m.to) + len(m.from) + len(m.data) + len(m.headers)
	return item{message: m, bytes: bytes}
}
