package client

import (
	"context"
	"slices"
	"sync"

	"example.com/raftactor/internal/contract/hooks"
	"example.com/raftactor/node"
)

// Each loop over [Client.Applied] could have a subscription of its own. But then each command would
// cross the network once for each loop, and a client with a few watchers would need a wider link
// than a follower does (TestClientsShareOneSubscription). So the loops that are at the same index
// share one subscription, which is called a tap. Two taps merge when they reach the same index, and
// a loop that falls behind the others leaves its tap.

// taps are the subscriptions of a client at members in other processes. The zero value is empty.
type taps struct {
	mu sync.Mutex
	// open contains the taps that a loop can join, by position. mu also guards the fields of all
	// taps and loops.
	open map[position]*tap
}

// A position is the next index of a stream, in a group whose id may be unknown.
type position struct {
	group uint64
	next  node.Index
	// withResults is true for a stream of [Client.Results], which also contains the results.
	withResults bool
}

// A tap is one subscription that several loops share. It receives their commands on a goroutine of
// its own.
type tap struct {
	position
	loops []*appliedLoop
	// room is signaled when a loop has made room in its queue, or has left.
	room   chan struct{}
	cancel context.CancelFunc
	ended  chan struct{}
}

// An appliedLoop is the queue of one loop over applied commands.
type appliedLoop struct {
	// tap is nil while the loop has no tap. position is then the position after the last command in
	// the queue.
	tap      *tap
	position position
	queue    []hooks.Applied
	bytes    int
	// err is the error that the loop gets after the commands in the queue.
	err error
	// changed is signaled when one of the other fields has changed.
	changed chan struct{}
}

// followShared yields the commands from a position on. It returns the index that follows them, and
// no error if yield has returned false.
func (c *Client) followShared(
	ctx context.Context, from position, yield func(hooks.Applied) bool,
) (next node.Index, err error) {
	l := &appliedLoop{position: from, changed: make(chan struct{}, 1)}
	defer c.taps.leave(l)
	for next = from.next; ; {
		if err := c.endOfLoop(ctx); err != nil {
			return next, err
		}
		a, ok, err := c.taps.take(c, l)
		switch {
		case ok:
			if next = a.Command.Index + 1; !yield(a) {
				return next, nil
			}
		case err != nil:
			return next, err
		default:
			select {
			case <-l.changed:
			case <-ctx.Done():
			case <-c.closed:
			}
		}
	}
}

func (c *Client) endOfLoop(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-c.closed:
		return ErrClosed
	default:
		return nil
	}
}

// take returns the next command of a loop, or the error that ends it. If there is neither, it
// attaches the loop to a tap, unless the loop has one.
func (ts *taps) take(c *Client, l *appliedLoop) (a hooks.Applied, ok bool, err error) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	if len(l.queue) > 0 {
		a, l.queue[0], l.queue = l.queue[0], hooks.Applied{}, l.queue[1:]
		l.bytes -= len(a.Command.Data) + len(a.Result)
		if l.tap != nil {
			signal(l.tap.room)
		}
		return a, true, nil
	}
	if l.tap == nil && l.err == nil {
		if l.tap = ts.open[l.position]; l.tap == nil {
			l.tap = ts.start(c, l.position)
		}
		l.tap.loops = append(l.tap.loops, l)
		signal(l.tap.room)
	}
	return a, false, l.err
}

// leave removes a loop from its tap. If that was the last loop, it cancels the subscription, and
// waits for it to end.
func (ts *taps) leave(l *appliedLoop) {
	ts.mu.Lock()
	t := l.tap
	if t != nil {
		t.loops = slices.DeleteFunc(t.loops, func(other *appliedLoop) bool { return other == l })
	}
	isLast := t != nil && len(t.loops) == 0
	if isLast {
		ts.close(t)
	}
	ts.mu.Unlock()
	if isLast {
		t.cancel()
		<-t.ended
	}
}

// start starts a tap without loops. The caller holds mu.
func (ts *taps) start(c *Client, from position) *tap {
	ctx, cancel := context.WithCancel(context.Background())
	t := &tap{room: make(chan struct{}, 1), cancel: cancel, ended: make(chan struct{})}
	ts.moveTo(t, from)
	s := c.newStream(from)
	s.yield = func(a hooks.Applied) bool { return ts.deliver(ctx, t, a, s.position()) }
	s.started = func() bool {
		ts.mu.Lock()
		defer ts.mu.Unlock()
		return len(t.loops) > 0 && ts.advance(t, s.position())
	}
	go func() {
		defer close(t.ended)
		defer cancel()
		ts.end(t, s.run(ctx))
	}()
	return t
}

// deliver waits until at least one loop has room, and queues the command for each loop that does. A
// loop with a full queue leaves the tap. deliver reports whether the tap continues.
func (ts *taps) deliver(ctx context.Context, t *tap, a hooks.Applied, reached position) bool {
	ts.mu.Lock()
	for !slices.ContainsFunc(t.loops, (*appliedLoop).hasRoom) {
		ts.mu.Unlock()
		select {
		case <-t.room:
		case <-ctx.Done():
			return false
		}
		ts.mu.Lock()
	}
	defer ts.mu.Unlock()
	t.loops = slices.DeleteFunc(t.loops, func(l *appliedLoop) bool {
		if !l.hasRoom() {
			l.tap, l.position = nil, t.position
			return true
		}
		l.queue, l.bytes = append(l.queue, a), l.bytes+len(a.Command.Data)+len(a.Result)
		signal(l.changed)
		return false
	})
	return ts.advance(t, reached)
}

// advance moves a tap to the position reached. If another tap is already there, that tap takes over
// the loops. advance reports whether t continues. The caller holds mu.
func (ts *taps) advance(t *tap, reached position) bool {
	other := ts.open[reached]
	if other == nil || other == t {
		ts.moveTo(t, reached)
		return true
	}
	for _, l := range t.loops {
		l.tap, other.loops = other, append(other.loops, l)
	}
	signal(other.room)
	ts.close(t)
	t.loops = nil
	return false
}

// end passes the end of a tap on to its loops.
func (ts *taps) end(t *tap, err error) {
	ts.mu.Lock()
	defer ts.mu.Unlock()
	ts.close(t)
	for _, l := range t.loops {
		l.tap, l.err = nil, err
		signal(l.changed)
	}
}

// moveTo sets the position of a tap. No other tap may be open at that position. The caller holds
// mu.
func (ts *taps) moveTo(t *tap, p position) {
	ts.close(t)
	if t.position = p; p.group == 0 || p.next == 0 {
		return // zero means unknown, so the tap cannot be shared
	}
	if ts.open == nil {
		ts.open = map[position]*tap{}
	}
	ts.open[p] = t
}

// close keeps further loops from joining a tap. The caller holds mu.
func (ts *taps) close(t *tap) {
	if ts.open[t.position] == t {
		delete(ts.open, t.position)
	}
}

func (l *appliedLoop) hasRoom() bool {
	return len(l.queue) < creditWindow && l.bytes < creditWindowBytes
}

func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
