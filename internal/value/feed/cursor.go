package feed

import (
	"context"
	"time"

	"example.com/raftactor/internal/engine/hooks"
	"example.com/raftactor/node"
)

// Linger is the time for which the commands of an ended subscription stay available.
const Linger = time.Minute

// Cursors that are closed within mergeTime of each other are merged into one. Each eviction visits
// all cursors, and a program may end thousands of subscriptions in a minute.
const mergeTime = time.Second

// A Cursor is the position of a subscriber in a ring. One goroutine owns it.
type Cursor struct {
	ring *Ring
	// Index is the index of the last entry that the cursor has passed. The owner may raise it.
	Index node.Index

	// Guarded by the ring's mu.

	// handled is the last index that the subscriber has released. The ring keeps the commands after
	// it.
	handled node.Index
	// expiry is nil until the cursor is closed.
	expiry *time.Timer
}

// Open returns a cursor for the commands that are appended from now on.
func (r *Ring) Open() *Cursor {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.open(r.end)
}

// OpenAfter returns a cursor for the commands after an index.
func (r *Ring) OpenAfter(index node.Index) *Cursor {
	defer r.updateBudget()
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.open(index)
}

func (r *Ring) open(index node.Index) *Cursor {
	c := &Cursor{ring: r, Index: index, handled: index}
	if r.cursors == nil {
		r.cursors = map[*Cursor]struct{}{}
	}
	r.cursors[c] = struct{}{}
	return c
}

// Next advances the cursor by at least one command, and returns these commands, which the caller
// must not change. The error is a [*Gap], or the error of ctx if ctx is done and no command is
// available.
func (c *Cursor) Next(ctx context.Context) ([]hooks.Applied, error) {
	for {
		next, changed, err := c.poll()
		if changed == nil {
			return next, err
		}
		if ctx.Err() != nil {
			return nil, ctx.Err()
		}
		select {
		case <-changed:
		case <-ctx.Done():
		}
	}
}

// poll returns commands, a channel to wait for, or an error.
func (c *Cursor) poll() (next []hooks.Applied, changed <-chan struct{}, err error) {
	r := c.ring
	r.mu.Lock()
	defer r.mu.Unlock()
	if c.Index < r.floor.Index {
		return nil, nil, new(r.floor)
	}
	if next = r.after(c.Index); len(next) > 0 {
		c.Index = next[len(next)-1].Command.Index
		return next, nil, nil
	}
	if r.changed == nil {
		r.changed = make(chan struct{})
	}
	return nil, r.changed, nil
}

// Release lets the ring evict the commands up to an index. It is separate from Next, because the
// actor may crash before it has handled the commands that Next has returned.
func (c *Cursor) Release(handled node.Index) {
	if c.release(handled) {
		c.ring.updateBudget()
	}
}

// release implements Release. It reports whether the budget needs an update, because only closed
// cursors may still need the block that this cursor has left.
func (c *Cursor) release(handled node.Index) bool {
	r := c.ring
	r.mu.Lock()
	defer r.mu.Unlock()
	before := c.handled
	c.handled = max(before, handled)
	if r.search(before) < min(r.search(c.handled), len(r.blocks)-1) { // moved past a block
		r.evict()
		return r.lingeringCount > 0
	}
	return false
}

// Close ends the cursor. The commands that it has not released stay for [Linger], as far as the
// ring's budget allows.
func (c *Cursor) Close() {
	r := c.ring
	defer r.updateBudget()
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.isClosed {
		r.remove(c)
		return
	}
	if last := r.lastClosed; last != nil && time.Since(r.lastClosedAt) < mergeTime {
		last.handled = min(last.handled, c.handled)
		last.expiry.Reset(Linger)
		delete(r.cursors, c)
		return
	}
	r.lastClosed, r.lastClosedAt = c, time.Now()
	r.lingeringCount++
	c.expiry = time.AfterFunc(Linger, func() {
		defer r.updateBudget()
		r.mu.Lock()
		defer r.mu.Unlock()
		r.remove(c)
	})
}

func (r *Ring) remove(c *Cursor) {
	if _, exists := r.cursors[c]; exists && c.expiry != nil {
		r.lingeringCount--
	}
	delete(r.cursors, c)
	r.evict()
}
