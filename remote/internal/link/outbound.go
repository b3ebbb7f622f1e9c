package link

import (
	"cmp"
	"errors"
	"sync"
	"time"

	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/node"
)

// An outbound is the connection of one kind to a peer, with the messages that wait for it. It is
// dialed when there is a message. The control connection is also dialed while the peer is in a
// configuration, because its loss shows that the peer's process has ended.
type outbound struct {
	peer  *peer
	kind  connKind
	queue *queue
	// returned receives a token to end the pause before the next attempt early.
	returned chan struct{}

	mu      sync.Mutex
	running bool      // a goroutine dials or serves the connection; guarded by mu
	conn    *conn     // guarded by mu
	used    time.Time // guarded by mu; the time of the last message
	retryAt time.Time // guarded by mu; the earliest time for the next attempt
	failure error     // guarded by mu; why there is no connection
	stalls  stalls    // guarded by mu

	// hasRelayed is true if remoting has carried messages since the last loss. Only run uses it.
	hasRelayed bool
}

// send queues an item. It returns false if the peer cannot be reached, or the queue is full.
func (o *outbound) send(i item, isUrgent bool) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.dialLocked() && o.queue.put(i, isUrgent)
}

// offer is like send, and also reports whether the item was rejected only because the queue is
// full. It may write the item on this goroutine (direct.go), so the caller must hold no lock of
// this package.
func (o *outbound) offer(i item, isUrgent bool) (isQueued, isFull bool) {
	o.mu.Lock()
	if !o.dialLocked() {
		o.mu.Unlock()
		return false, false
	}
	var w *writer
	if isUrgent {
		w = o.conn.borrow(&i)
	}
	isQueued, isDue := o.queue.add(&i, isUrgent)
	isFull = !isQueued && !o.queue.isClosed()
	o.mu.Unlock()
	if w != nil {
		w.writeAndReturn()
	} else if isDue {
		o.queue.notify()
	}
	return isQueued, isFull
}

func (o *outbound) setConn(c *conn) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.conn, o.failure = c, nil
}

func (o *outbound) isConnected() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.conn != nil
}

// isRefused reports whether one side has refused the last attempt to connect.
func (o *outbound) isRefused() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	_, isRefused := errors.AsType[*RefusedError](o.failure)
	return isRefused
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

// lose drops the queued items, and reports the loss of the connection. If an attempt to connect has
// failed, the queue rejects further items until the next attempt.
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
		lost := &node.AddressUnreachable{
			Address: p.address, NothingInFlight: hasFailed && !o.hasRelayed,
		}
		o.hasRelayed = false
		delivery.Notices(p.t.cfg.Actors).Publish(lost)
		p.t.cfg.Publish(lost)
	}
	if p.t.ctx.Err() != nil {
		return
	}
	if hasFailed {
		p.reportFailure(reason)
	} else {
		p.recordLoss(reason)
		p.t.metrics.lost.Add(1)
		p.t.cfg.Logger.Debug("connection lost", "address", p.address, "kind", o.kind.String(),
			"error", reason)
	}
	switch {
	case o.kind == clientConn:
	case !hasFailed:
		p.notifyLost()
	default: // notify only the senders, or a dead peer would wake all groups at each attempt
		for _, i := range items {
			if i.envelope != nil {
				i.sender.call(func(inbox node.Receiver) { inbox.Unreachable(i.envelope.To) })
			}
		}
	}
}
