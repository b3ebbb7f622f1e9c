package client

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"example.com/raftactor/raftpb"
)

// A backlog contains the commands of actors for which the list has no room yet. A goroutine that
// proposes faster than its group commits is made to wait, but an actor must not wait. So the
// backlog's goroutine waits in the actor's place, for one command at a time. A call of Propose
// therefore waits for at most one command of the backlog.
//
// A backlog is safe for concurrent use. It has a goroutine only while commands wait.
type backlog struct {
	// start passes a command to the request list. waited is the time that it has already waited. fail
	// reports the error of a command.
	start func(_ Call, waited time.Duration) error
	fail  func(*Call, error)
	// bytesMax limits bytes. A single command may be larger.
	bytesMax int64
	// count and bytes measure the commands in the backlog, and those that wait for a newer version of
	// the group (see versionGate). count also includes the calls of ProposeAsync that have not
	// returned.
	count, bytes atomic.Int64
	// unawaited counts the commands without a callback, from push until they have started.
	unawaited atomic.Int64
	// isBusy is true until the goroutine has started all commands. It changes only with mu held.
	isBusy atomic.Bool

	mu     sync.Mutex
	chunks []*chunk // guarded by mu
}

// A chunk is a part of a backlog. A long backlog grows and shrinks by chunks, and is never copied.
type chunk struct {
	calls []Call
	begun time.Time
	// isSealed is true if no more commands may be added.
	isSealed bool
	// hasCallbacks is false if no command of the chunk has a callback.
	hasCallbacks bool
	// started, unless it is nil, is closed when the chunk's commands have left the backlog. waiter
	// is the context of the goroutine that waits for that.
	started chan struct{}
	waiter  context.Context
}

const chunkCallsMax = 256

// A waiting command takes about callBytes besides its data, and its callback takes callbackBytes.
const callBytes, callbackBytes = 64, 256

func (c *Call) size() int64 {
	if c.Done == nil {
		return int64(len(c.Data)) + callBytes
	}
	return int64(len(c.Data)) + callBytes + callbackBytes
}

// reserve counts a command that is going to wait, and copies its data.
func (b *backlog) reserve(c *Call) error {
	if total := b.bytes.Add(c.size()); total > b.bytesMax && total > c.size() {
		b.bytes.Add(-c.size())
		return errBacklogFull
	}
	b.count.Add(1)
	c.Data = bytes.Clone(c.Data)
	return nil
}

// release undoes reserve for a command that has started, or that fails with err.
func (b *backlog) release(c *Call, err error) {
	if err != nil {
		b.fail(c, err)
	}
	b.bytes.Add(-c.size())
	b.count.Add(-1)
}

// push appends a reserved command.
func (b *backlog) push(c Call) {
	b.mu.Lock()
	defer b.mu.Unlock()
	last := b.openChunk()
	last.calls = append(last.calls, c)
	last.isSealed = len(last.calls) == chunkCallsMax
	if c.Asker.hasNoCallback() {
		b.unawaited.Add(1)
	} else {
		last.hasCallbacks = true
	}
}

// mark returns a channel that is closed when all commands that are in the backlog now have left it.
// If ctx ends first, the channel may stay open.
func (b *backlog) mark(ctx context.Context) <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	last := b.openChunk()
	last.started, last.waiter, last.isSealed = make(chan struct{}), ctx, true
	return last.started
}

// openChunk returns the last chunk, and appends a new one first if that is sealed. The caller holds
// mu.
func (b *backlog) openChunk() *chunk {
	if n := len(b.chunks); n > 0 && !b.chunks[n-1].isSealed {
		return b.chunks[n-1]
	}
	if !b.isBusy.Swap(true) {
		go b.run()
	}
	b.chunks = append(b.chunks, &chunk{begun: time.Now()})
	return b.chunks[len(b.chunks)-1]
}

// run starts the commands in their order.
func (b *backlog) run() {
	var c Call
	for {
		since, ok := b.pop(&c)
		if !ok {
			return
		}
		err := b.start(c, time.Since(since))
		if c.Asker.hasNoCallback() {
			b.unawaited.Add(-1)
		}
		b.release(&c, err)
	}
}

// pop moves the first command to c, and returns roughly when it began to wait. If there is none, it
// marks the backlog as idle, and returns false.
func (b *backlog) pop(c *Call) (since time.Time, ok bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for len(b.chunks) > 0 {
		first := b.chunks[0]
		if len(first.calls) > 0 {
			*c, first.calls[0] = first.calls[0], Call{}
			first.calls, first.isSealed = first.calls[1:], true
			return first.begun, true
		}
		if first.started != nil {
			defer close(first.started) // last, so that mark's caller can see an idle backlog
		}
		b.chunks[0], b.chunks = nil, b.chunks[1:]
	}
	b.chunks = nil
	b.isBusy.Store(false)
	return time.Time{}, false
}

// removeExpired removes and returns the commands whose context has ended, unless they are
// unawaited. It also drops the marks that have no waiter any more. The caller must release the
// commands.
func (b *backlog) removeExpired(isUnawaited func(Asker) bool) (expired []Call) {
	b.mu.Lock()
	defer b.mu.Unlock()
	isTimeLeft := false // then the commands of later chunks have time left, too
	b.chunks = slices.DeleteFunc(b.chunks, func(k *chunk) bool {
		if k.hasCallbacks && !isTimeLeft {
			expired, isTimeLeft = k.moveExpired(expired, isUnawaited)
		}
		return len(k.calls) == 0 && (k.waiter == nil || k.waiter.Err() != nil)
	})
	return expired
}

// moveExpired is removeExpired for one chunk. It appends to expired, and reports whether an awaited
// command has time left.
func (k *chunk) moveExpired(
	expired []Call, isUnawaited func(Asker) bool,
) (_ []Call, isTimeLeft bool) {
	before := len(expired)
	k.hasCallbacks = false
	k.calls = slices.DeleteFunc(k.calls, func(c Call) bool {
		isAwaited := !isUnawaited(c.Asker)
		if isAwaited && c.Context.Err() != nil {
			expired = append(expired, c)
			return true
		}
		isTimeLeft = isTimeLeft || isAwaited
		k.hasCallbacks = k.hasCallbacks || !c.Asker.hasNoCallback()
		return false
	})
	if len(expired) > before {
		k.calls = slices.Clone(k.calls) // frees the room of the removed commands
	}
	return expired, isTimeLeft
}

var errBacklogFull = overloaded("the waiting commands have reached InFlightBytesMax")

func overloaded(cause string) error {
	return notApplied(fmt.Errorf("%w: %s: wait for earlier results", raftpb.ErrOverloaded, cause))
}

func notApplied(cause error) error {
	return fmt.Errorf("raft: proposing: %w: %w", raftpb.ErrNotApplied, cause)
}
