package link

import (
	"math"
	"time"
)

// Turns in the queue do not help against bytes that have left it. A socket takes megabytes, which
// are seconds of a slow link, and every later message would wait behind them. So a writer passes
// the backlog on in steps, and chooses the next step only when TCP has sent all but the last one.
//
// A step is what TCP sends in about stepTime. Its size limits neither the bytes in flight nor the
// rate: after a loss, a step that has become too small only costs a few system calls.
const (
	stepTime = 5 * time.Millisecond

	stepBytesMin, stepBytesFirst, stepBytesMax = 2 << 10, 16 << 10, 1 << 20
	// unsentBytesMax limits the backlog in a socket if a fast link suddenly becomes narrow.
	unsentBytesMax = 256 << 10
	// pieceBytesMin limits the number of messages into which entries are split.
	pieceBytesMin = 32 << 10
)

// A socket is the connection below TLS. The simulation has its own.
type socket interface {
	// AwaitSent waits until about bytesMax of the written bytes are left that TCP has not sent.
	// After an error of the connection, it returns at once.
	AwaitSent(bytesMax int)
}

// A pace has the size of a connection's steps. Its writer owns it.
type pace struct {
	socket    socket // nil if the platform has no means to wait
	stepBytes int
	// The present step began at start. Its frames have so many bytes, and the socket has needed
	// the time busy for them.
	start time.Time
	bytes int
	busy  time.Duration
}

func newPace(s socket) pace { return pace{socket: s, stepBytes: stepBytesFirst, start: time.Now()} }

// quota returns that of the next frame.
func (p *pace) quota(acceptsFragments bool) quota {
	if acceptsFragments {
		return quota{laneBytes: p.stepBytes, wholeBytes: 2 * p.stepBytes}
	}
	return quota{laneBytes: p.stepBytes, wholeBytes: math.MaxInt}
}

// pieceBytes returns the size above which senders split their entries.
func (p *pace) pieceBytes() int { return min(max(p.stepBytes, pieceBytesMin), frameBytes) }

// onWritten counts a frame whose write has begun at a time. At the end of a step, it waits for the
// socket, and adjusts the size of the steps.
func (p *pace) onWritten(bytes int, begun time.Time) {
	if p.bytes += bytes; p.bytes < p.stepBytes {
		p.busy += time.Since(begun)
		return
	}
	if p.socket != nil {
		p.socket.AwaitSent(min(p.stepBytes, unsentBytesMax))
	}
	now := time.Now()
	if now.Sub(p.start) < stepTime/2 { // with the pauses: a trickle proves no fast link
		p.stepBytes = min(2*p.stepBytes, stepBytesMax)
	}
	for busy := p.busy + now.Sub(begun); busy > 2*stepTime; busy /= 2 {
		p.stepBytes = max(p.stepBytes/2, stepBytesMin)
	}
	p.start, p.bytes, p.busy = now, 0, 0
}
