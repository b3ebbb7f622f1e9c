package mailbox

// A laneQueue holds the messages of one lane, in two buffers: senders append to one while turns
// take messages from the other. When the second buffer is used up, the two are swapped. A turn thus
// takes many messages with one lock acquisition, and allocates nothing in steady state.
type laneQueue struct {
	messagesMax, bytesMax int // constant after RegisterHandlers

	// Guarded by Mailbox.mu.
	posted   buffer
	waiting  int    // messages that no turn has taken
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
	bytes    []int
}

// exclusive is the special size that marks a message that is delivered alone, after all earlier
// messages of its lane and before all later ones.
const exclusive = 0

// hasRoom reports whether the lane accepts a message. An empty lane accepts a message of any size.
func (q *laneQueue) hasRoom(bytes int) bool {
	return q.waiting == 0 || q.waiting < q.messagesMax && bytes <= q.bytesMax-q.bytes
}

func (q *laneQueue) push(message any, bytes int) {
	q.posted.messages = append(q.posted.messages, message)
	q.posted.bytes = append(q.posted.bytes, bytes)
	q.waiting++
	q.bytes += bytes
}

// take borrows the next message if it is exclusive. Otherwise it borrows the messages before the
// next exclusive one, up to messagesMax messages and bytesMax bytes. A single message may exceed
// bytesMax. The result is valid until release is called.
func (q *laneQueue) take(messagesMax, bytesMax int) (messages []any, isExclusive bool) {
	sizes := q.sizes()
	n, bytes := 0, 0
	for n < min(messagesMax, len(sizes)) && sizes[n] != exclusive &&
		(n == 0 || sizes[n] <= bytesMax-bytes) {
		bytes += sizes[n]
		n++
	}
	if n == 0 && len(sizes) > 0 {
		n, isExclusive = 1, true
	}
	q.waiting -= n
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
func (q *laneQueue) sizes() []int {
	if q.delivered == len(q.taking.messages) && len(q.posted.messages) > 0 {
		empty := buffer{q.taking.messages[:0], q.taking.bytes[:0]}
		if cap(empty.messages) > max(smallCap, 4*len(q.taking.messages)) {
			empty = buffer{} // free a buffer that a burst has enlarged
		}
		q.posted, q.taking = empty, q.posted
		q.delivered, q.borrowed = 0, 0
	}
	return q.taking.bytes[q.delivered:]
}
