package link

import (
	"errors"
	"fmt"
	"time"
)

// A network with a wrong MTU drops large packets, and TCP retransmits them in vain. A connection
// then falls silent at its first large frame, or in a handshake with TLS, and so does the next
// connection. Heartbeats are small, so all members look healthy. The dialer therefore counts these
// stalls, and reports them if another connection with the peer has stayed up through all of them.
const (
	// A frame of safeFrameBytes fits into one packet on every route. A frame above jumboFrameBytes
	// needs several packets on every route.
	safeFrameBytes, jumboFrameBytes = 1200, 9000
	// stallsMin is the number of consecutive stalls that rules out coincidence.
	stallsMin = 3
	// These durations are multiples of the peer timeout. A frame counts as delivered if its
	// connection stays up for arrivalTimeouts after the write. The dialer stops reporting an MTU
	// problem if no further stall has occurred for stallAgeTimeouts.
	arrivalTimeouts, stallAgeTimeouts = 3, 30
)

// A largestFrame is the first frame of the largest size that a connection has written.
type largestFrame struct {
	bytes     int
	writtenAt time.Time
}

// stalls records the stalls of consecutive connections of one kind.
type stalls struct {
	count       int
	first, last time.Time
	// bytes is the size of the last lost frame, or zero for a handshake.
	bytes int
}

// recordFrame records a frame that is about to be written, if it is the largest so far. The writer
// calls it.
func (c *conn) recordFrame(bytes int) {
	if bytes = min(bytes, jumboFrameBytes); bytes > max(safeFrameBytes, c.largestFrame().bytes) {
		c.largest.Store(&largestFrame{bytes, time.Now()})
	}
}

// largestFrame returns the first frame of the largest size written so far, with sizes capped at
// jumboFrameBytes. Until a frame exceeds safeFrameBytes, it returns size zero and the time of the
// handshake.
func (c *conn) largestFrame() largestFrame {
	if f := c.largest.Load(); f != nil {
		return *f
	}
	return largestFrame{writtenAt: c.openedAt}
}

// hasDelivered reports whether a frame of at least this size has certainly arrived: it was written
// so long ago that the other side would otherwise have timed out, and closed the connection.
func (c *conn) hasDelivered(bytes int) bool {
	f, timeout := c.largestFrame(), max(c.t.cfg.PeerTimeout, c.remote.peerTimeout())
	return f.bytes >= bytes && time.Since(f.writtenAt) > arrivalTimeouts*timeout
}

// disproves reports whether the connection has, since the first stall, delivered the kind of data
// that stalled: a frame of that size, or a handshake.
func (c *conn) disproves(s stalls) bool {
	if s.bytes == 0 {
		return c.openedAt.After(s.first)
	}
	return c.largestFrame().writtenAt.After(s.first) && c.hasDelivered(s.bytes)
}

// countStall counts the end of a connection, or a failed attempt if c is nil, if it looks like a
// stall. Otherwise it resets the count.
func (o *outbound) countStall(c *conn, reason error) {
	isStall, bytes := errors.Is(reason, errHandshakeTimeout), 0
	if c != nil {
		bytes = c.largestFrame().bytes
		isStall = bytes > 0 && !c.hasDelivered(bytes)
	}
	t, now := o.peer.t, time.Now()
	t.mu.RLock()
	defer t.mu.RUnlock()
	o.mu.Lock()
	defer o.mu.Unlock()
	if !isStall {
		o.stalls = stalls{}
		return
	}
	if !o.stallsPersistLocked() || c != nil && c.disproves(o.stalls) {
		o.stalls = stalls{first: now}
	}
	o.stalls.count, o.stalls.last, o.stalls.bytes = o.stalls.count+1, now, bytes
	if o.stalls.count == stallsMin {
		t.cfg.Logger.Warn("connections stall at large packets: check the MTU",
			"address", o.peer.address, "kind", o.kind.String())
	}
}

// stallsPersistLocked reports whether the stalls are recent, no connection has disproved them, and
// an older connection has survived them, which rules out an outage. The stalled kind of connection
// may not be needed again, so all connections with the peer count. It is called with the mutexes of
// the transport and the outbound.
func (o *outbound) stallsPersistLocked() bool {
	t := o.peer.t
	if time.Since(o.stalls.last) > stallAgeTimeouts*t.cfg.PeerTimeout {
		return false
	}
	hasSurvivor := false
	for c := range t.conns {
		if c.peer != o.peer {
			continue
		}
		if c.disproves(o.stalls) {
			return false
		}
		hasSurvivor = hasSurvivor || c.openedAt.Before(o.stalls.first)
	}
	return hasSurvivor
}

// describeStalls returns the problem of a peer whose route loses large packets, or "". It is called
// with the mutex of the transport.
func (p *peer) describeStalls() string {
	for kind := range p.outbound {
		o := &p.outbound[kind]
		o.mu.Lock()
		isReported := o.stalls.count >= stallsMin && o.stallsPersistLocked()
		o.mu.Unlock()
		if isReported {
			return fmt.Sprintf("small messages reach %s, but one connection after the other "+
				"stalls at a large one: check the MTU of both hosts and of the network between "+
				"them", p.address)
		}
	}
	return ""
}
