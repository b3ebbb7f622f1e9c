package link

import (
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	"example.com/raftactor/node"
)

// An item is a claim, an envelope, an answer or an actor message that waits for a connection.
type item struct {
	claim    *claim
	envelope *node.PeerEnvelope
	sender   *member // of the envelope
	answer   *answer
	message  *actorMessage
	// reply is the content of message, or nil if that is encoded. The writer encodes one reply at a
	// time, so that the subscribers of a command share its memory.
	reply proto.Message
	// bytes is the approximate size in memory.
	bytes int
}

// itemBytes is the size of an item without data.
const itemBytes = 128

// newEnvelopeItem returns an item with the size of its envelope.
func newEnvelopeItem(sender *member, e *node.PeerEnvelope) item {
	i := item{envelope: e, sender: sender, bytes: itemBytes}
	for _, m := range e.Messages {
		i.bytes += messageBytes(m)
	}
	for _, f := range e.Forwards {
		i.bytes += itemBytes + f.Bytes()
	}
	if e.Chunk != nil {
		i.bytes += len(e.Chunk.Data)
	}
	return i
}

func messageBytes(m node.Message) int {
	bytes := itemBytes
	if m, ok := m.(*node.AppendEntries); ok {
		bytes += node.EntriesBytes(m.Entries)
	}
	return bytes
}

// A queue holds the items for one connection, in order. It is limited in bytes, and rejects items
// while the connection cannot be made. It is safe for concurrent use.
type queue struct {
	bytesMax int
	// wake has a token when there is something to send.
	wake chan struct{}
	// taken has a token when the writer has taken items.
	taken chan struct{}

	mu     sync.Mutex
	items  []item // guarded by mu
	bytes  int    // guarded by mu
	closed bool   // guarded by mu
	// finishing: the writer ends when the queue is empty. Guarded by mu.
	finishing bool
	// coalescing wakes the writer for items that may wait for others. Guarded by mu.
	coalescing   *time.Timer
	isCoalescing bool // guarded by mu
}

// coalesceTime is how long an item that is not urgent waits for others.
const coalesceTime = time.Millisecond

func newQueue(bytesMax int) *queue {
	return &queue{bytesMax: bytesMax, wake: make(chan struct{}, 1), taken: make(chan struct{}, 1)}
}

// put adds an item, and reports whether there was room. An empty queue takes an item of any size.
func (q *queue) put(i item, isUrgent bool) bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.closed || q.bytes > 0 && q.bytes+i.bytes > q.bytesMax {
		return false
	}
	q.items = append(q.items, i)
	q.bytes += i.bytes
	if isUrgent {
		q.notify()
	} else if !q.isCoalescing {
		q.isCoalescing = true
		if q.coalescing == nil {
			q.coalescing = time.AfterFunc(coalesceTime, q.flushCoalesced)
		} else {
			q.coalescing.Reset(coalesceTime)
		}
	}
	return true
}

func (q *queue) flushCoalesced() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.isCoalescing = false
	if len(q.items) > 0 {
		q.notify()
	}
}

func (q *queue) notify() {
	select {
	case q.wake <- struct{}{}:
	default:
	}
}

// take returns the first items: one, and further ones up to a size. It reuses the slice of the last
// call.
func (q *queue) take(last []item, bytesMax int) []item {
	clear(last)
	last = last[:0]
	q.mu.Lock()
	defer q.mu.Unlock()
	n, bytes := 0, 0
	for n < len(q.items) && (n == 0 || bytes+q.items[n].bytes <= bytesMax) {
		bytes += q.items[n].bytes
		n++
	}
	q.bytes -= bytes
	select {
	case q.taken <- struct{}{}:
	default:
	}
	if n == len(q.items) {
		q.items, last = last, q.items
		return last
	}
	last = append(last, q.items[:n]...)
	clear(q.items[:n])
	q.items = q.items[n:]
	return last
}

// first returns the first item, or an empty one.
func (q *queue) first() item {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.items) == 0 {
		return item{}
	}
	return q.items[0]
}

// drain removes all items. A closed queue rejects further ones.
func (q *queue) drain(closed bool) []item {
	q.mu.Lock()
	defer q.mu.Unlock()
	items := q.items
	q.items, q.bytes, q.closed = nil, 0, closed
	return items
}

func (q *queue) reopen() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.closed = false
}

func (q *queue) size() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.bytes
}

// finish ends the writer after the waiting items.
func (q *queue) finish() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.closed, q.finishing = true, true
	q.notify()
}

func (q *queue) isFinished() bool {
	q.mu.Lock()
	defer q.mu.Unlock()
	return q.finishing && len(q.items) == 0
}
