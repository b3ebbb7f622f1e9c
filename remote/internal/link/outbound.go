package link

import (
	"cmp"
	"context"
	"errors"
	"math/rand/v2"
	"net"
	"sync"
	"time"

	"example.com/raftactor/internal/async"
	"example.com/raftactor/node"
)

// An outbound is the connection of one kind to a peer, with the messages that wait for it. It is
// dialed when there is a message. The control connection is also dialed while the peer is in a
// configuration, because its loss shows that the peer's process has ended.
type outbound struct {
	peer  *peer
	kind  connKind
	queue *queue

	mu      sync.Mutex
	running bool      // a goroutine dials or serves the connection; guarded by mu
	conn    *conn     // guarded by mu
	used    time.Time // guarded by mu; of the last message
	retryAt time.Time // guarded by mu; after a failed attempt
	failure error     // guarded by mu; why there is no connection
}

// Pauses between attempts to connect.
const (
	dialPauseMin = 10 * time.Millisecond
	dialPauseMax = 200 * time.Millisecond
	refusedPause = time.Second
)

// send queues an item. It returns false if the peer cannot be reached, or the queue is full.
func (o *outbound) send(i item, isUrgent bool) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.dialLocked() && o.queue.put(i, isUrgent)
}

// dialNow starts to dial, unless there is a connection.
func (o *outbound) dialNow() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.dialLocked()
}

// dialLocked starts to dial, unless there is a connection or the last attempt has just failed. It
// returns false if nothing can be sent.
func (o *outbound) dialLocked() bool {
	o.used = time.Now()
	if !o.running && !o.used.Before(o.retryAt) {
		if o.running = o.peer.t.spawn(o.run); o.running {
			o.queue.reopen()
		}
	}
	return o.running
}

// run dials, and serves the connections until there is no need for another one.
func (o *outbound) run() {
	pause := dialPauseMin
	process := uint64(0) // of the last control connection, until it is known to have ended
	for {
		c, err := o.connect()
		if o.relayByRemoting(err) {
			if !o.isNeeded(0) {
				return
			}
			continue
		}
		isConnected, start := err == nil, time.Now()
		if isConnected {
			if process != 0 && process != c.remote.process {
				o.peer.processEnded(process)
			}
			if o.kind == controlConn {
				process = c.remote.process
			}
			o.peer.setReachable(o.kind, c.remote.system)
			o.setConn(c)
			err = c.run()
			o.setConn(nil)
		}
		o.lose(err, !isConnected)
		if isConnected && time.Since(start) > dialPauseMax {
			pause = dialPauseMin
			if !o.isNeeded(0) {
				return
			}
			continue // at once: a refusal shows that the process has ended
		}
		if !isConnected && process != 0 && isNoProcess(err) {
			o.peer.processEnded(process)
			process = 0
		}
		wait := pause + rand.N(pause)
		if errors.As(err, new(*RefusedError)) {
			wait = refusedPause
			o.peer.closeConns(err)
		}
		pause = min(2*pause, dialPauseMax)
		if !o.isNeeded(wait) {
			return
		}
		select {
		case <-time.After(wait):
			o.queue.reopen()
		case <-o.peer.t.ctx.Done():
		}
	}
}

// isNeeded reports whether run must dial again after a pause. Otherwise the next message starts it.
func (o *outbound) isNeeded(pause time.Duration) bool {
	isUsed := o.kind == controlConn && o.peer.isUsed()
	o.mu.Lock()
	defer o.mu.Unlock()
	o.running = (isUsed || o.queue.size() > 0) && o.peer.t.ctx.Err() == nil
	o.retryAt = time.Now().Add(pause)
	return o.running
}

func (o *outbound) setConn(c *conn) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.conn, o.failure = c, nil
}

// cause returns the reason why an item was not sent.
func (o *outbound) cause() error {
	o.mu.Lock()
	defer o.mu.Unlock()
	return cmp.Or(o.failure, errNotQueued)
}

var errNotQueued = errors.New("QueueBytesMax is reached, or the message is invalid")

// isUnused reports whether the connection can be closed.
func (o *outbound) isUnused() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return time.Since(o.used) > unusedAfter && (o.conn == nil || o.kind != clientConn)
}

// close closes the connection of a removed peer.
func (o *outbound) close() {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.conn != nil {
		go o.conn.close(errUnused)
	}
}

// connect connects to the peer.
func (o *outbound) connect() (*conn, error) {
	c, err := o.dial(o.peer.address)
	if address := o.locate(err); address != "" {
		return o.dial(address)
	}
	return c, err
}

func (o *outbound) dial(address string) (*conn, error) {
	t := o.peer.t
	t.metrics.dials.Add(1)
	raw, err := dialTCP(t.ctx, net.DefaultResolver, address, t.cfg.PeerTimeout)
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithTimeout(t.ctx, t.HandshakeTimeout())
	defer cancel()
	activity := &Activity{Conn: raw}
	stop := context.AfterFunc(ctx, func() { activity.Close() })
	c, err := o.clientHandshake(ctx, activity, address)
	if !stop() {
		err = errors.Join(err, errHandshakeTimeout)
	}
	if err != nil {
		activity.Close()
		return nil, CertificateRefusal(err)
	}
	return c, nil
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

// lose drops what waits, and reports the loss. After a failed attempt, the queue rejects further
// messages until the next one.
func (o *outbound) lose(reason error, hasFailed bool) {
	p := o.peer
	o.mu.Lock()
	o.failure = reason
	o.mu.Unlock()
	items := o.queue.drain(hasFailed)
	for _, i := range items {
		switch {
		case i.message != nil:
			p.undelivered(i.message)
		case i.envelope != nil:
			dropForwards(i.envelope)
		}
	}
	p.t.metrics.drop(dropUnreachable, len(items))
	if o.kind == clientConn {
		p.endSubscriptions()
		p.endWatches()
		lost := &node.AddressUnreachable{Address: p.address}
		async.Notices(p.t.cfg.Actors).Publish(lost)
		p.t.cfg.Publish(lost)
	}
	if p.t.ctx.Err() != nil {
		return
	}
	if hasFailed {
		p.setUnreachable(reason)
	} else {
		p.t.metrics.lost.Add(1)
		p.t.cfg.Logger.Debug("connection lost", "address", p.address, "kind", o.kind.String(),
			"error", reason)
	}
	if o.kind != clientConn && (!hasFailed || len(items) > 0) {
		p.notifyLost()
	}
}

// closeConns closes the connections to a peer that now refuses one, or is refused. Otherwise, a
// member there could stay the leader, or follow one, without entries.
func (p *peer) closeConns(reason error) {
	for kind := range p.outbound {
		o := &p.outbound[kind]
		o.mu.Lock()
		if o.conn != nil {
			go o.conn.close(reason)
		}
		o.mu.Unlock()
	}
}
