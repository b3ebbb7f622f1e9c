package link

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"example.com/raftactor/raftpb"
)

// A conn is a connection to another system. One goroutine reads it, and another one writes what
// waits in its queue.
type conn struct {
	net.Conn // with TLS, if there is any
	t        *Transport
	activity *Activity
	identity Identity
	remote   hello
	isDialed bool
	frames   *frameReader
	queue    *queue
	window   window
	// peer is the system at the other end, or nil if that only has clients.
	peer *peer
	// caller relays the replies to clients. Nil, unless this system has accepted a clientConn.
	caller *caller

	closing sync.Once
	done    chan struct{} // closed by close
	err     error         // the reason; set before done is closed

	// keepalive requests a frame even if nothing waits.
	keepalive atomic.Bool
	// isPaused: the reader waits for its turn, so silence means nothing.
	isPaused atomic.Bool
	// silentTicks counts the ticks without received bytes. Owned by the transport's ticker.
	silentTicks int
}

var (
	errTimeout = errors.New("received nothing for PeerTimeout")
	errStopped = errors.New("this system has stopped")
	errUnused  = errors.New("the connection is not needed any more")
)

func closeWrite(c net.Conn) error {
	if half, ok := c.(interface{ CloseWrite() error }); ok {
		return half.CloseWrite()
	}
	return c.Close()
}

// close closes the connection. Only the first reason counts.
func (c *conn) close(reason error) {
	c.closing.Do(func() {
		c.err = reason
		close(c.done)
		c.activity.Close()
	})
}

// run reads and writes until the connection ends, and returns the reason.
func (c *conn) run() error {
	if err := c.t.addConn(c); err != nil {
		c.close(err)
		return err
	}
	defer c.t.removeConn(c)
	written := make(chan struct{})
	go func() {
		defer close(written)
		c.close(c.write())
	}()
	c.close(c.read())
	<-written
	return c.err
}

func (c *conn) read() error {
	for {
		f, err := c.frames.read()
		if err != nil {
			return err
		}
		c.t.metrics.received.Add(int64(len(f.data)))
		f.decodeParts(func(kind uint8) { c.handle(f, kind) })
		if f.failed {
			return fmt.Errorf("%w from %s", errMalformed, c.RemoteAddr())
		}
	}
}

// largeFramesMax limits the large frames that all clients send at a time, and largeFrameTimeout the
// time for one.
const (
	largeFramesMax    = 16
	largeFrameTimeout = time.Minute
)

// readLarge reads a client's large frame when it is its turn. So incomplete frames use little
// memory, and delay only connections with other large ones.
func (c *conn) readLarge(length int) (*coder, error) {
	c.isPaused.Store(true)
	select {
	case c.t.largeFrames <- struct{}{}:
		defer func() { <-c.t.largeFrames }()
	case <-c.done:
		return nil, c.err
	}
	c.isPaused.Store(false)
	timeout := time.AfterFunc(largeFrameTimeout, func() { c.close(os.ErrDeadlineExceeded) })
	defer timeout.Stop()
	f := &coder{decodes: true, data: make([]byte, length)}
	_, err := io.ReadFull(c.frames.in, f.data)
	return f, err
}

// handle handles a part of a frame. What does not belong on this kind of connection is malformed.
func (c *conn) handle(f *coder, kind uint8) {
	isForMembers := !c.isDialed && c.remote.kind != clientConn
	switch {
	case kind == partEnvelope && isForMembers:
		e, forwards, unknown := f.decodeEnvelope()
		if unknown > 0 {
			c.t.metrics.drop(dropUnknown, unknown)
		}
		if !f.failed {
			c.deliver(e, forwards)
		}
	case kind == partAnswer && isForMembers:
		var a answer
		if f.answer(&a); !f.failed {
			c.peer.answer(c.remote.system, &a)
		}
	case kind == partClaim && isForMembers:
		var cl claim
		if f.claim(&cl); !f.failed {
			c.receiveClaim(&cl)
		}
	case kind == partActorMessage && c.remote.kind == clientConn:
		var m actorMessage
		if f.actorMessage(&m); !f.failed {
			c.relay(&m)
		}
	case kind == partMark || kind == partEcho:
		var m mark
		if f.mark(&m); kind == partMark {
			c.window.onMark(m)
		} else {
			c.window.onEcho(m)
		}
		c.queue.notify()
	case kind == partEnvelope || kind == partAnswer || kind == partActorMessage:
		f.fail()
	}
}

const (
	// frameBytes is the size that a frame with several items does not exceed.
	frameBytes = 256 << 10
	// frameRestBytes is the size of a frame besides its largest item.
	frameRestBytes = 64 << 10
)

// write sends the items of the queue.
func (c *conn) write() error {
	var items []item
	var buffer []byte
	var lastSender *member
	keepalives := c.extraKeepalives()
	for {
		isShared := !c.t.isAlone.Load()
		floodBytes, pieceBytes, isDue := c.window.room(isShared)
		if int64(pieceBytes) != c.queue.pieceBytes.Load() {
			c.queue.pieceBytes.Store(int64(pieceBytes))
		}
		items = c.queue.take(items, floodBytes)
		if len(items) == 0 && c.queue.isFinished() {
			_ = closeWrite(c.Conn)
			<-c.done // when the other side has read everything
			return c.err
		}
		if len(items) == 0 && !isDue && !c.keepalive.Swap(false) {
			select {
			case <-c.queue.wake:
				continue
			case <-keepalives:
			case <-c.done:
				return c.err
			}
		}
		f := newFrame(buffer)
		emptyBytes := len(f.data)
		for i := range items {
			c.encode(f, &items[i])
		}
		c.window.finishFrame(f, len(f.data)-emptyBytes, isShared)
		if _, err := c.Write(f.frame()); err != nil {
			return err
		}
		c.t.metrics.sent.Add(int64(len(f.data)))
		if len(items) > 0 && items[0].sender != lastSender {
			lastSender = items[0].sender
			runtime.Gosched() // other groups have their turns, and fill the next frame
		}
		if buffer = f.data; cap(buffer) > keptBytesMax {
			buffer = nil
		}
	}
}

// encode adds an item to a frame, unless it is larger than the other side accepts.
func (c *conn) encode(f *coder, i *item) {
	start := len(f.data)
	switch {
	case i.answer != nil:
		f.encodePart(partAnswer, func() { f.answer(i.answer) })
	case i.claim != nil:
		f.encodePart(partClaim, func() { f.claim(i.claim) })
	case i.message != nil:
		m := *i.message
		if i.reply != nil {
			if err := m.encode(i.reply); err != nil {
				_ = m.encode(lostReply(i.reply, raftpb.Code_INVALID, "encoding the reply: %v", err))
			}
		}
		if c.isDialed {
			c.peer.markSent(&m)
			m.from = c.peer.tag(m.from)
		}
		f.encodePart(partActorMessage, func() { f.actorMessage(&m) })
	case i.envelope != nil:
		if !c.introduce(f, i.sender, i.envelope.To) {
			c.t.metrics.drop(dropNotAdmitted, 1)
			dropForwards(i.envelope)
			return
		}
		f.encodeEnvelope(i.envelope,
			c.peer.encodeForwards(c.remote.system, i.envelope.Forwards))
	}
	if size := len(f.data) - start; size > c.itemBytesMax() {
		f.data = f.data[:start]
		c.t.metrics.drop(dropTooLarge, 1)
		c.rejectTooLarge(f, i, size)
	}
}

// itemBytesMax is the size of the largest item that the other side accepts.
func (c *conn) itemBytesMax() int { return int(c.remote.frameBytesMax) - frameRestBytes }

// relay handles a message on a clientConn.
func (c *conn) relay(m *actorMessage) {
	if c.isDialed {
		c.receiveReply(m)
	} else {
		c.caller.receiveRequest(m)
	}
}

func (t *Transport) newConn(secured net.Conn, activity *Activity, identity Identity) *conn {
	return &conn{
		Conn: secured, t: t, activity: activity, identity: identity, done: make(chan struct{}),
		frames: newFrameReader(secured, t.frameBytesMax()),
	}
}
