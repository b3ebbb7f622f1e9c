// Package bundle lets one message in a mailbox count as several requests, so that the mailbox's
// limits and counters mean the same with and without such messages. It keeps that contract out of
// the public API of package mailbox.
package bundle

import "sync/atomic"

// A Carrier is a message that may carry several requests.
type Carrier interface {
	// Bundle returns nil if the message is a single request.
	Bundle() *Bundle
}

// A Bundle describes the requests of one message. A mailbox accepts all of them or none.
type Bundle struct {
	// Requests is their number at the time when the message is posted.
	Requests int

	queue atomic.Value // of Queue
}

// A Queue is the mailbox in which a bundle waits.
type Queue interface {
	// Extend implements [Bundle.Extend].
	Extend(b *Bundle, bytes int) bool
}

// SetQueue records that a mailbox has queued the bundle's message.
func (b *Bundle) SetQueue(q Queue) { b.queue.Store(q) }

// Extend counts one more request of the given size as a part of the queued message, and reports
// whether it has done so. It succeeds only while that message is the newest request in its mailbox,
// no turn has taken it, and the mailbox has room. So the added request passes no other request, and
// waits for none. Extend is safe for concurrent use.
func (b *Bundle) Extend(bytes int) bool {
	q, isQueued := b.queue.Load().(Queue)
	return isQueued && q.Extend(b, bytes)
}
