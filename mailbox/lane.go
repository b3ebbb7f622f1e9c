package mailbox

// A laneQueue holds the messages of one lane, in two buffers: senders append to one while turns
// take messages from the other. When the second buffer is used up, the two are swapped. A turn thus
// takes many messages with one lock acquisition, and allocates nothing in steady state.
type laneQueue struct {
	messagesMax, bytesMax int // constant after RegisterHandlers

	// Guarded by Mailbox.mu.
	posted   buffer
	waiting  int    // messages that no turn has taken; a bundle counts each of its requests
	bytes    int    // the size of these messages
	rejected uint64 // messages ever rejected

	// Owned by the goroutine that runs the turns.
	taking buffer
	// The messages in taking[:delivered] were delivered in earlier turns, and are cleared. The current
	// turn uses taking[delivered:borrowed].
	delivered, borrowed int
}

// A buffer is a list of messages with their sizes.
type buffer struct {
	messages []any
	sizes    []size
}

// A size is what a message counts towards the limits. Only a bundle has a count above one.
type size struct{ count, bytes int }

// exclusive is the special number of bytes that marks a message that is delivered alone, after all
// earlier messages of its lane and before all later ones.
const exclusive = 0

// hasRoom reports whether the lane accepts a message. An empty lane accepts a single message of any
// size.
func (q *laneQueue) hasRoom(s size) bool {
	return q.waiting == 0 && s.count == 1 ||
		s.count <= q.messagesMax-q.waiting && s.bytes <= q.bytesMax-q.bytes
}

func (q *laneQueue) push(message any, s size) {
	q.posted.messages = append(q.posted.messages, message)
	q.posted.sizes = append(q.posted.sizes, s)
	q.waiting += s.count
	q.bytes += s.bytes
}

// extendNewest adds to the size of the newest message. No turn may have begun since its push.
func (q *laneQueue) extendNewest(s size) {
	newest := &q.posted.sizes[len(q.posted.sizes)-1]
	newest.count += s.count
	newest.bytes += s.bytes
	q.waiting += s.count
	q.bytes += s.bytes
}

// take borrows the next message if it is exclusive. Otherwise it borrows the messages before the
// next exclusive one, up to messagesMax messages and bytesMax bytes. A single message may exceed
// both. The result is valid until release is called.
func (q *laneQueue) take(messagesMax, bytesMax int) (messages []any, isExclusive bool) {
	sizes := q.sizes()
	n, count, bytes := 0, 0, 0
	for n < len(sizes) && sizes[n].bytes != exclusive &&
		(n == 0 || sizes[n].count <= messagesMax-count && sizes[n].bytes <= bytesMax-bytes) {
		count += sizes[n].count
		bytes += sizes[n].bytes
		n++
	}
	if n == 0 && len(sizes) > 0 {
		n, count, isExclusive = 1, 1, true
	}
	q.waiting -= count
	q.bytes -= bytes
	q.borrowed = q.delivered + n
	return q.taking.messages[q.delivered:q.borrowed:q.borrowed], isExclusive
}

// release clears the messages that take has returned, so that they can be garbage collected.
func (q *laneQueue) release() {
	clear(q.taking.messages[q.delivered:q.borrowed])
	q.delivered = q.borrowed
}

// smallCap is the capacity, in messages, up to which a buffer is always reused.
const smallCap = 1024

// sizes returns the sizes of the next messages. It exchanges the buffers if taking is used up.
func (q *laneQueue) sizes() []size {
	if q.delivered == len(q.taking.messages) && len(q.posted.messages) > 0 {
		empty := buffer{q.taking.messages[:0], q.taking.sizes[:0]}
		if cap(empty.messages) > max(smallCap, 4*len(q.taking.messages)) {
			empty = buffer{} // free a buffer that a burst has enlarged
		}
		q.posted, q.taking = empty, q.posted
		q.delivered, q.borrowed = 0, 0
	}
	return q.taking.sizes[q.delivered:]
}
