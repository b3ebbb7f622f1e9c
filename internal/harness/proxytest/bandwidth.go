package proxytest

import (
	"sync"
	"time"
)

// A Bandwidth is a network link with a queue, which several connections share. It is safe for
// concurrent use.
type Bandwidth struct {
	bytesPerSecond int
	queue          time.Duration

	mu sync.Mutex
	// free is the time when the link has sent all queued bytes. Guarded by mu.
	free time.Time
	// overslept is how late the last sender woke up. Timers can be late by as long as a chunk
	// takes, so the link must not count that delay as idle time. Guarded by mu.
	overslept time.Duration
}

// NewBandwidth returns a link with the given rate. Its queue holds as many bytes as the link sends
// in the duration queue. When the queue is full, the senders wait, as they do with TCP.
func NewBandwidth(bytesPerSecond int, queue time.Duration) *Bandwidth {
	return &Bandwidth{bytesPerSecond: bytesPerSecond, queue: queue}
}

// pass returns when the link has sent a number of bytes.
func (b *Bandwidth) pass(bytes int) {
	for {
		b.mu.Lock()
		now := time.Now()
		if earliest := now.Add(-b.overslept); b.free.Before(earliest) {
			b.free = earliest
		}
		backlog := b.free.Sub(now)
		if backlog <= b.queue {
			took := time.Duration(bytes) * time.Second / time.Duration(b.bytesPerSecond)
			b.free = b.free.Add(took)
			sentAt := b.free
			b.mu.Unlock()
			time.Sleep(time.Until(sentAt))
			b.mu.Lock()
			b.overslept = min(time.Since(sentAt), b.queue)
			b.mu.Unlock()
			return
		}
		b.mu.Unlock()
		time.Sleep(backlog - b.queue)
	}
}
