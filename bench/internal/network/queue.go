package network

import (
	"slices"
	"sort"
	"time"
)

// A message is a packet, or a reply of a volume, that waits for its time.
type message struct {
	due  time.Time
	fd   int // its destination
	data []byte
}

// A delayQueue orders messages by their times, and otherwise by their arrival. It reuses its
// buffers, because the garbage collector would delay messages.
type delayQueue struct {
	messages []message
	spares   [][]byte
}

// add queues a copy of data.
func (q *delayQueue) add(due time.Time, fd int, data []byte) {
	var buffer []byte
	if last := len(q.spares) - 1; last >= 0 {
		buffer, q.spares = q.spares[last], q.spares[:last]
	}
	i := sort.Search(len(q.messages), func(i int) bool { return q.messages[i].due.After(due) })
	q.messages = slices.Insert(q.messages, i, message{due, fd, append(buffer[:0], data...)})
}

// next returns the time of the first message, and reports whether there is one.
func (q *delayQueue) next() (time.Time, bool) {
	if len(q.messages) == 0 {
		return time.Time{}, false
	}
	return q.messages[0].due, true
}

// takeDue removes the first message if it is due. Its data is valid until the next add.
func (q *delayQueue) takeDue(now time.Time) (message, bool) {
	if due, ok := q.next(); !ok || due.After(now) {
		return message{}, false
	}
	first := q.messages[0]
	q.messages, q.spares = q.messages[1:], append(q.spares, first.data)
	return first, true
}
