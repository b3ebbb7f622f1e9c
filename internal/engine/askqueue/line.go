package askqueue

import (
	"context"
	"fmt"
	"time"
)

// A batch is a part of the line. A long line grows and shrinks by batches, and is never copied.
type batch struct {
	commands []Command
	begun    time.Time
	// sent, unless it is nil, is closed when the commands are in flight. No more join the batch.
	sent chan struct{}
}

const batchCommandsMax = 256

// push puts a reserved command at the end of the line.
func (q *Queue) push(c Command) {
	q.mu.Lock()
	defer q.mu.Unlock()
	last := q.openBatch()
	last.commands = append(last.commands, c)
}

// awaitLine waits until the commands that are in line have left it, or ctx is done.
func (q *Queue) awaitLine(ctx context.Context) {
	select {
	case <-q.markLine():
	case <-ctx.Done():
	}
}

// markLine returns a channel that is closed when the commands that are in line have left it.
func (q *Queue) markLine() <-chan struct{} {
	q.mu.Lock()
	defer q.mu.Unlock()
	last := q.openBatch()
	last.sent = make(chan struct{})
	return last.sent
}

// openBatch returns a batch with room at the end of the line. The caller holds mu.
func (q *Queue) openBatch() *batch {
	if n := len(q.line); n > 0 {
		if last := q.line[n-1]; last.sent == nil && len(last.commands) < batchCommandsMax {
			return last
		}
	}
	if !q.isBusy.Swap(true) {
		go q.run()
	}
	q.line = append(q.line, &batch{begun: time.Now()})
	return q.line[len(q.line)-1]
}

// nextBatch takes the first batch, or returns nil when run is to end.
func (q *Queue) nextBatch() (first *batch) {
	q.mu.Lock()
	defer q.mu.Unlock()
	if len(q.line) == 0 {
		q.line = nil
		q.isBusy.Store(false)
		return nil
	}
	first, q.line[0], q.line = q.line[0], nil, q.line[1:]
	return first
}

// run sends the commands in line, and waits for room as any goroutine does.
func (q *Queue) run() {
	for b := q.nextBatch(); b != nil; {
		for i := range b.commands {
			c := &b.commands[i]
			q.release(c, q.sendInTurn(c, b.begun))
			*c = Command{}
		}
		sent := b.sent
		if b = q.nextBatch(); sent != nil { // in this order, so that its caller finds no line
			close(sent)
		}
	}
}

// sendInTurn sends the first command in line, which has waited since about some time.
func (q *Queue) sendInTurn(c *Command, since time.Time) error {
	if c.After != nil {
		select {
		case <-c.After:
		case <-c.Context.Done():
			return notApplied(fmt.Errorf("no leader has confirmed the start of a subscription: %w",
				c.Context.Err()))
		}
	}
	return q.client.Send(*c, time.Since(since), c.waitsForRoom)
}
