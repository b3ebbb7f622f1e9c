package link

import (
	"context"
	"errors"
	"fmt"
	"time"
)

const (
	// helloBytesMax limits the frames before the end of the handshake.
	helloBytesMax = 4 << 10
	// FrameBytesMin is the frame size that each system must accept.
	FrameBytesMin = 4 << 20
)

// HandshakeTimeout limits the time of a handshake, which has two round trips with TLS.
func (t *Transport) HandshakeTimeout() time.Duration {
	return 2 * max(t.cfg.PeerTimeout, DefaultPeerTimeout)
}

// sendHello sends a hello or, if err is a [*RefusedError], the reason for the refusal.
func (c *conn) sendHello(h *hello, err error) error {
	if refused, ok := errors.AsType[*RefusedError](err); ok {
		_, err = c.Write(EncodeRefusal(refused.Reason))
		return err
	}
	f := newFrame(nil)
	f.encodePart(partHello, func() { f.hello(h) })
	_, err = c.Write(f.frame())
	return err
}

// EncodeRefusal returns the frame that refuses a connection.
func EncodeRefusal(reason string) []byte {
	f := newFrame(nil)
	f.encodePart(partRefusal, func() { f.string(&reason) })
	return f.frame()
}

// receiveHello receives the other side's hello, or its refusal as an error.
func (c *conn) receiveHello() error {
	f, err := c.frames.read()
	if err != nil {
		return err
	}
	isKnown := false
	f.decodeParts(func(kind uint8) {
		switch kind {
		case partHello:
			f.hello(&c.remote)
			isKnown = true
		case partRefusal:
			var reason string
			f.string(&reason)
			err = refuse("%s", reason)
		}
	})
	if err == nil && (f.failed || !isKnown) {
		err = fmt.Errorf("%w: expected a hello", errMalformed)
	}
	return err
}

// clientHandshake performs the handshake.
func (o *outbound) clientHandshake(ctx context.Context, activity *Activity, address string) (
	c *conn, err error,
) {
	t := o.peer.t
	if t.cfg.Security == nil {
		c = t.newConn(activity, activity, Identity{})
	} else {
		secured, identity, err := t.cfg.Security.Client(ctx, activity, address)
		if err != nil {
			return nil, err
		}
		c = t.newConn(secured, activity, identity)
	}
	c.isDialed, c.queue, c.peer = true, o.queue, o.peer
	// If a write fails, the read fails, too, and may return the other system's reason.
	_, _ = c.Write([]byte(Preamble))
	_ = c.sendHello(t.hello(o.kind, address), nil)
	if err := c.checkNotRemoting(); err != nil {
		return nil, err
	}
	if err := c.receiveHello(); err != nil {
		return nil, err
	}
	return c, t.checkPeer(&c.remote, c.identity)
}
