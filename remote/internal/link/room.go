package link

import (
	"time"

	"example.com/raftactor/internal/wire/stream"
	"example.com/raftactor/node"
)

// A full queue drops snapshot chunks, or closes the connection if it leads to a client. Snapshots,
// backups and large answers could fill a queue of any size. Each of these streams therefore gets a
// share of the queue, and produces its next part only while less than its share is queued.

// shareOf returns the bytes that each stream may have in a queue, given the number of streams. Even
// if each stream exceeds its share by a part of the same size, half of the queue remains free.
func (t *Transport) shareOf(streams int) int {
	const bytesMin = 4 << 10
	return max(t.cfg.QueueBytesMax/(4*(streams+1)), bytesMin)
}

// backlog returns the waiting bytes of a flow, and the number of flows.
func (q *queue) backlog(key flowKey) (bytes, flows int) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if f := q.flows.byKey[key]; f != nil {
		bytes = f.bytes
	}
	return bytes, len(q.flows.byKey)
}

// ChunkRoom returns the size of the largest chunk that the queue to a member takes now, or zero.
func (m *member) ChunkRoom(to node.ID, address string) int {
	m.mu.RLock()
	if moved := m.moved[to]; moved != "" {
		address = moved
	}
	m.mu.RUnlock()
	var bytes, flows int
	if address != "" && address != m.t.cfg.Address {
		bytes, flows = m.t.peer(address).outbound[snapshotConn].queue.backlog(flowKey{name: m.group})
	}
	if share := m.t.shareOf(flows); bytes < share {
		return share
	}
	return 0
}

const (
	// readersMax limits the number of heldReaders of a transport, heldMax the number of held requests
	// per reader, and heldBytesMax the size of a held request. Requests beyond these limits are
	// delivered at once.
	readersMax, heldMax, heldBytesMax = 1 << 10, 2 * stream.InflightMax, 256
	// unansweredMax limits the requests of one reader that its member is working on at a time. A
	// request that has no reply after answerTimeout no longer counts.
	unansweredMax, answerTimeout = 4, time.Second
	// roomInterval is the polling interval for a queue that still contains a reader's parts.
	roomInterval = 5 * time.Millisecond
)

// A heldReader holds back the requests of a [stream.Reader] until the queue has room for their
// replies. Its fields are guarded by the mutex of its caller.
type heldReader struct {
	// deliveries pass the requests to the member, in this order.
	deliveries []func()
	unanswered int
	wake       chan struct{}
}

func (h *heldReader) notify() {
	select {
	case h.wake <- struct{}{}:
	default:
	}
}

// deliverWhenRoom calls deliver when the queue has room for the reply to a reader's request.
func (r *caller) deliverWhenRoom(request *actorMessage, deliver func()) {
	t, name := r.conn.t, request.from
	r.mu.Lock()
	h := r.readers[name]
	if h == nil && t.readers.Load() < readersMax {
		h = &heldReader{wake: make(chan struct{}, 1)}
		r.readers[name] = h
		t.readers.Add(1)
		go r.serveReader(name, h)
	}
	isHeld := h != nil && len(h.deliveries) < heldMax && len(request.data) <= heldBytesMax
	if isHeld {
		h.deliveries = append(h.deliveries, deliver)
		h.notify()
	}
	r.mu.Unlock()
	if !isHeld {
		deliver()
	}
}

// onReaderReply records that a reply to a reader is in the queue.
func (r *caller) onReaderReply(name string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if h := r.readers[name]; h != nil {
		h.unanswered = max(h.unanswered-1, 0)
		h.notify()
	}
}

// serveReader delivers the requests of a reader, until it has no pending requests or replies, or
// until the connection ends.
func (r *caller) serveReader(name string, h *heldReader) {
	defer r.conn.t.readers.Add(-1)
	for {
		deliver, hasBacklog, isDone := r.nextDelivery(name, h)
		pause := answerTimeout
		switch {
		case isDone:
			return
		case deliver != nil:
			deliver()
			continue
		case hasBacklog:
			pause = roomInterval
		}
		select {
		case <-h.wake:
		case <-r.conn.done:
			return
		case <-time.After(pause):
			if !hasBacklog {
				r.mu.Lock()
				h.unanswered = 0
				r.mu.Unlock()
			}
		}
	}
}

// nextDelivery takes a reader's next request if there is room. It removes a reader that is done.
// The limit for replies applies to all clients together, so the share is based on the readers of
// all clients.
func (r *caller) nextDelivery(name string, h *heldReader) (next func(), hasBacklog, isDone bool) {
	t := r.conn.t
	r.mu.Lock()
	defer r.mu.Unlock()
	bytes, _ := r.conn.queue.backlog(flowKey{name: name})
	expected := bytes + h.unanswered*stream.PartBytesMax
	switch {
	case len(h.deliveries) == 0 && expected == 0:
		delete(r.readers, name)
		return nil, false, true
	case len(h.deliveries) > 0 && h.unanswered < unansweredMax &&
		expected < t.shareOf(int(t.readers.Load())):
		next, h.deliveries = h.deliveries[0], h.deliveries[1:]
		h.unanswered++
	}
	return next, bytes > 0, false
}
