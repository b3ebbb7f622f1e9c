package link

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
)

// Accept serves a connection that another system has dialed, after the [Preamble]. It does not
// wait, and calls welcomed after the handshake.
func (t *Transport) Accept(secured net.Conn, activity *Activity, identity Identity,
	welcomed func(),
) {
	c := t.newConn(secured, activity, identity)
	if !t.spawn(func() { c.serve(welcomed) }) {
		welcomed()
		c.close(errStopped)
	}
}

func (c *conn) serve(welcomed func()) {
	t := c.t
	err := c.serverHandshake()
	welcomed()
	if err == nil {
		c.queue = newQueue(t.cfg.QueueBytesMax)
		if c.remote.kind == clientConn {
			c.caller, c.frames.readLarge = t.addCaller(c), c.readLarge
			defer c.caller.close()
		} else {
			c.peer = t.countAccepted(c.remote.address, 1)
			defer t.countAccepted(c.remote.address, -1)
			c.peer.onReturn()
			defer c.peer.notifyLost()
		}
		err = c.run()
	}
	var refused *RefusedError
	if errors.As(err, &refused) || errors.Is(err, errMalformed) {
		isNew := t.WarnRejected(c.RemoteAddr(), fmt.Errorf("%q at %q: %w", c.remote.system,
			c.remote.address, err))
		if isNew && refused != nil && c.remote.address != "" {
			t.cfg.Publish(PeerRefused{Address: c.remote.address, Reason: refused.Reason})
		}
		return
	}
	t.cfg.Logger.Debug("connection from another system closed", "from", c.RemoteAddr().String(),
		"address", c.remote.address, "kind", c.remote.kind.String(), "reason", err)
}

// serverHandshake performs the handshake for a connection that another system has dialed.
func (c *conn) serverHandshake() (err error) {
	t := c.t
	ctx, cancel := context.WithTimeout(t.ctx, t.HandshakeTimeout())
	defer cancel()
	stop := context.AfterFunc(ctx, func() { c.close(errHandshakeTimeout) })
	defer func() {
		if !stop() || err != nil {
			c.close(err)
			err = cmp.Or(err, c.err)
		}
	}()
	c.frames.bytesMax = helloBytesMax
	if err := c.receiveHello(); err != nil {
		return err
	}
	c.frames.bytesMax = t.frameBytesMax()
	refusal := cmp.Or(t.checkPeer(&c.remote, c.identity), t.checkMember(&c.remote),
		t.checkRoom(c))
	if err := c.sendHello(t.hello(c.remote.kind, c.remote.address), refusal); err != nil {
		return err
	}
	if refusal != nil && closeWrite(c.Conn) == nil {
		_, _ = io.Copy(io.Discard, c.Conn) // wait until the other system has read the reason
	}
	return refusal
}

var errHandshakeTimeout = errors.New("the handshake took too long: check the port, whether " +
	"the other process hangs, and the MTU; on a slow network, raise PeerTimeout")

func (t *Transport) checkRoom(c *conn) error {
	t.mu.RLock()
	defer t.mu.RUnlock()
	return t.checkRoomLocked(c)
}

// checkRoomLocked returns an error if an incoming connection would exceed the limit for members or
// clients, or if a system with the same name is already connected from a different address, which
// only IsNameShared allows.
func (t *Transport) checkRoomLocked(c *conn) error {
	if c.isDialed {
		return nil
	}
	limit, count := t.cfg.MembersMax, 0
	if !c.isOfMembers() {
		limit = t.cfg.ClientsMax
	}
	for other := range t.conns {
		switch {
		case other.isDialed || other.isOfMembers() != c.isOfMembers():
		case c.isSuccessorOf(other):
		case !t.cfg.IsNameShared && c.remote.address != "" && other.remote.address != "" &&
			other.remote.system == c.remote.system && other.remote.address != c.remote.address:
			return refuse("%q is connected from address %s already: each system needs a name of "+
				"its own, unless TLS is set to shared", c.remote.system, other.remote.address)
		default:
			count++
		}
	}
	if count >= limit {
		return refuse("%s has %d connections like this one already, the limit", t.cfg.System, count)
	}
	return nil
}

// isOfMembers reports whether the connection counts towards MembersMax: the other system has
// members, or a member's certificate.
func (c *conn) isOfMembers() bool { return c.remote.address != "" || c.identity.System != "" }

// isSuccessorOf reports whether the other system has dialed c to replace the connection other.
func (c *conn) isSuccessorOf(other *conn) bool {
	return !c.isDialed && !other.isDialed && c.remote.kind != clientConn &&
		c.remote.kind == other.remote.kind && c.remote.system == other.remote.system &&
		c.remote.address == other.remote.address
}

var errReplaced = errors.New("the other system has dialed again")
