package client

import (
	"bytes"
	"fmt"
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
	// isBusy is true until the goroutine has started all commands. It changes only with mu held.
	isBusy atomic.Bool

	mu     sync.Mutex
	chunks []*chunk // guarded by mu
}

// A chunk is a part of a backlog. A long backlog grows and shrinks by chunks, and is never copied.
type chunk struct {
	calls []Call
	begun time.Time
	// started, unless it is nil, is closed when the chunk's commands have left the backlog. Once it
	// is set, no more commands are added to the chunk.
	started chan struct{}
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
}

// mark returns a channel that is closed when all commands that are in the backlog now have left it.
func (b *backlog) mark() <-chan struct{} {
	b.mu.Lock()
	defer b.mu.Unlock()
	last := b.openChunk()
	last.started = make(chan struct{})
	return last.started
}

// openChunk returns the last chunk, and appends a new one first if that is full or marked. The
// caller holds mu.
func (b *backlog) openChunk() *chunk {
	if n := len(b.chunks); n > 0 {
		if last := b.chunks[n-1]; last.started == nil && len(last.calls) < chunkCallsMax {
			return last
		}
	}
	if !b.isBusy.Swap(true) {
		go b.run()
	}
	b.chunks = append(b.chunks, &chunk{begun: time.Now()})
	return b.chunks[len(b.chunks)-1]
}

// nextChunk removes and returns the first chunk. If there is none, it marks the backlog as idle,
// and returns nil.
func (b *backlog) nextChunk() (first *chunk) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if len(b.chunks) == 0 {
		b.chunks = nil
		b.isBusy.Store(false)
		return nil
	}
	first, b.chunks[0], b.chunks = b.chunks[0], nil, b.chunks[1:]
	return first
}

// run starts the commands in their order.
func (b *backlog) run() {
	for next := b.nextChunk(); next != nil; {
		for i := range next.calls {
			c := &next.calls[i]
			b.release(c, b.startInTurn(c, next.begun))
			*c = Call{}
		}
		started := next.started
		next = b.nextChunk() // before the close, so that mark's caller can see an idle backlog
		if started != nil {
			close(started)
		}
	}
}

// startInTurn starts the backlog's first command. since is roughly when the command began to wait.
func (b *backlog) startInTurn(c *Call, since time.Time) error {
	if c.After != nil {
		select {
		case <-c.After:
		case <-c.Context.Done():
			return notApplied(fmt.Errorf("no leader has confirmed the start of a subscription: %w",
				c.Context.Err()))
		}
	}
	return b.start(*c, time.Since(since))
}

var errBacklogFull = overloaded("the waiting commands have reached InFlightBytesMax")

func overloaded(cause string) error {
	return notApplied(fmt.Errorf("%w: %s: wait for earlier results", raftpb.ErrOverloaded, cause))
}

func notApplied(cause error) error {
	return fmt.Errorf("raft: proposing: %w: %w", raftpb.ErrNotApplied, cause)
}
