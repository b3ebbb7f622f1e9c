package async

import (
	"sync"
	"time"
)

const (
	// QueueMax limits the messages in a Queue.
	QueueMax = 4096
	// flushTimeout is the time after which Flush assumes that the application is blocked.
	flushTimeout = 100 * time.Millisecond
)

// A Queue calls a function of the application with messages, one at a time, on a goroutine that
// runs while messages are queued. A full queue drops messages until half of it is free, and then
// reports how many it has dropped.
//
// All methods are safe for concurrent use, and only Flush blocks. Set the functions before the
// first call.
type Queue[T any] struct {
	// Deliver calls the application with a message. OnPanic gets its panics, and may be nil.
	Deliver func(message T)
	OnPanic func(message T, reason any)
	// Dropped returns the message that reports dropped messages. OnDrop is called for each dropped
	// message, and may be nil. Both run under the queue's lock.
	Dropped func(count int) T
	OnDrop  func()
	// Go replaces the go statement under a test's scheduler. Otherwise it is nil.
	Go func(func())

	mu sync.Mutex
	// Guarded by mu.

	// waiting begins with the message that is being delivered.
	waiting      []T
	droppedCount int // not yet reported
	isClosed     bool
	// idle is nil while no goroutine runs, and is closed when the goroutine ends.
	idle chan struct{}
}

// Post queues a message, or drops it if the queue is full.
func (q *Queue[T]) Post(message T) { q.add(message, false) }

// PostForced queues a message even if the queue is full.
func (q *Queue[T]) PostForced(message T) { q.add(message, true) }

func (q *Queue[T]) add(message T, isForced bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	isFull := len(q.waiting) >= QueueMax || q.droppedCount > 0
	if q.isClosed || isFull && !isForced {
		if !q.isClosed {
			q.droppedCount++
		}
		if q.OnDrop != nil {
			q.OnDrop()
		}
		return
	}
	q.waiting = append(q.waiting, message)
	if q.idle != nil {
		return
	}
	q.idle = make(chan struct{})
	if q.Go != nil {
		q.Go(func() { q.run(message) })
	} else {
		go q.run(message)
	}
}

// run delivers the first message, and then further messages until the queue is empty.
func (q *Queue[T]) run(message T) {
	isWaiting := true
	defer func() {
		if !isWaiting {
			return
		}
		if message, isWaiting = q.next(); isWaiting { // Deliver has called runtime.Goexit
			go q.run(message)
		}
	}()
	for ; isWaiting; message, isWaiting = q.next() {
		q.deliver(message)
	}
}

func (q *Queue[T]) deliver(message T) {
	defer func() {
		if reason := recover(); reason != nil && q.OnPanic != nil {
			q.OnPanic(message, reason)
		}
	}()
	q.Deliver(message)
}

// next removes the delivered message, and returns the next. If there is none, the goroutine must
// end.
func (q *Queue[T]) next() (message T, isWaiting bool) {
	q.mu.Lock()
	defer q.mu.Unlock()
	clear(q.waiting[:1])
	q.waiting = q.waiting[1:]
	if q.droppedCount > 0 && len(q.waiting) <= QueueMax/2 {
		q.waiting, q.droppedCount = append(q.waiting, q.Dropped(q.droppedCount)), 0
	}
	if len(q.waiting) > 0 {
		return q.waiting[0], true
	}
	close(q.idle)
	q.waiting, q.idle = nil, nil
	return message, false
}

// Len returns the number of waiting messages.
func (q *Queue[T]) Len() int {
	q.mu.Lock()
	defer q.mu.Unlock()
	return len(q.waiting)
}

// Flush waits until the queued messages are delivered, unless the application is blocked. Call it
// when the process may be about to exit.
func (q *Queue[T]) Flush() {
	q.mu.Lock()
	idle := q.idle
	q.mu.Unlock()
	if idle == nil {
		return
	}
	select {
	case <-idle:
	case <-time.After(flushTimeout):
	}
}

// Close drops all later messages. Messages that are already queued are still delivered.
func (q *Queue[T]) Close() {
	q.mu.Lock()
	defer q.mu.Unlock()
	q.isClosed = true
}
