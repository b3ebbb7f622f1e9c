package link

import (
	"net"
	"sync"
)

// Waking the writer's goroutine costs more than a small write: the scheduler wakes a second thread,
// which looks for work and goes back to sleep. A member therefore writes a small frame itself if
// the writer is idle. This direct write never blocks: the writer sends any bytes that the socket
// does not accept.
//
// Groups that share a connection should also share frames and system calls, so they leave all
// writes to the writer.

const (
	// directBytesMax limits the size of the items in a directly written frame. Larger frames gain
	// nothing.
	directBytesMax = lightBytes
	// soloFramesMin is the number of consecutive frames from one member after which that member may
	// write directly.
	soloFramesMin = 8
)

// recordSenders counts the consecutive frames that contain the items of only one member. It reports
// whether the current frame begins with a different sender than the previous frame.
func (w *writer) recordSenders() (hasChanged bool) {
	if len(w.items) == 0 {
		return false
	}
	first, last := w.items[0].sender, w.items[len(w.items)-1].sender
	hasChanged, w.lastSender = first != w.lastSender, first
	if w.soloFrames = min(w.soloFrames+1, soloFramesMin); hasChanged || last != first {
		w.soloFrames = 0
	}
	return hasChanged
}

// borrow returns the connection's writer, locked, if the item's sender may write on its own
// goroutine now. Otherwise it returns nil. The caller must call writeAndReturn on a returned
// writer. c may be nil.
func (c *conn) borrow(i *item) *writer {
	if c == nil || i.bytes > directBytesMax {
		return nil
	}
	w := c.lender.Load()
	if w == nil || !w.mu.TryLock() {
		return nil
	}
	// A frame is never larger than the estimated size of its items. A frame that completes a pacing
	// step has to wait for the socket, so it is left to the writer.
	bytes := c.queue.size() + i.bytes
	if w.lastSender != i.sender || w.soloFrames < soloFramesMin || bytes > directBytesMax ||
		w.pace.bytes+bytes >= w.pace.stepBytes {
		w.mu.Unlock()
		return nil
	}
	return w
}

// writeAndReturn writes one frame without waiting, and wakes the writer if anything is left.
func (w *writer) writeAndReturn() {
	defer w.mu.Unlock()
	if f := w.nextFrame(); f != nil {
		w.recordFrame(len(f.data))
		w.recordSenders()
		// Only TLS can fail here. Errors of the socket surface in the writer's goroutine.
		if _, err := w.Write(f.frame()); err != nil {
			w.close(err)
		}
		w.t.metrics.sent.Add(int64(len(f.data)))
		w.pace.bytes += len(f.data)
	}
	if w.queue.size() > 0 {
		w.queue.notify()
	}
}

// A nonblockingSocket is a [socket] with a write that does not wait.
type nonblockingSocket interface {
	// TryWrite returns the number of bytes that the socket has taken. It is zero after an error.
	TryWrite([]byte) int
}

// A nonblockingConn makes writes non-blocking while the writer is idle. It sits below TLS, which
// cannot resume a partial write. It therefore buffers the bytes that the socket does not accept,
// and wakes the writer to send them.
//
// TLS also writes its own replies, on the reader's goroutine. These writes must not block either,
// because TLS holds a lock during them, and a member's direct write would wait for that lock.
type nonblockingConn struct {
	conn   net.Conn
	socket nonblockingSocket
	wake   func()

	mu sync.Mutex
	// Guarded by mu.

	isWriterIdle bool
	rest         []byte
}

// Write is safe for concurrent use.
func (p *nonblockingConn) Write(b []byte) (n int, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.isWriterIdle {
		return p.conn.Write(b)
	}
	if len(p.rest) == 0 {
		n = p.socket.TryWrite(b)
	}
	if n < len(b) {
		p.rest = append(p.rest, b[n:]...)
		p.wake()
	}
	return len(b), nil
}

// beginIdle makes writes non-blocking. p may be nil.
func (p *nonblockingConn) beginIdle() {
	if p == nil {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.isWriterIdle = true
}

// endIdle makes writes blocking again, and writes the bytes that were buffered since beginIdle. p
// may be nil.
func (p *nonblockingConn) endIdle() (err error) {
	if p == nil {
		return nil
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.rest) > 0 {
		_, err = p.conn.Write(p.rest)
	}
	p.isWriterIdle, p.rest = false, nil
	return err
}
