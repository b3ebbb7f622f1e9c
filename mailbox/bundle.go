package mailbox

import "example.com/raftactor/internal/platform/bundle"

// bundleOf returns the bundle of a message that carries several requests, or nil. Only this
// module's own messages can have one.
func bundleOf(message any) *bundle.Bundle {
	if carrier, ok := message.(bundle.Carrier); ok {
		return carrier.Bundle()
	}
	return nil
}

// A bundleQueue is a Mailbox as a [bundle.Queue].
type bundleQueue Mailbox

// Extend implements [bundle.Queue].
func (q *bundleQueue) Extend(b *bundle.Bundle, bytes int) bool {
	m, added := (*Mailbox)(q), size{1, max(bytes, MessageBytesMin)}
	m.lockWithSpin()
	defer m.mu.Unlock()
	lane := &m.lanes[Request]
	if m.newestBundle != b || !lane.hasRoom(added) {
		return false
	}
	lane.extendNewest(added)
	return true
}
