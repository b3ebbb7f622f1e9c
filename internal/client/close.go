package client

import (
	"context"
	"errors"
	"fmt"
	"time"

	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/internal/platform/retry"
	"example.com/raftactor/raftpb"
)

// ErrClosed reports that the client was closed.
var ErrClosed = errors.New("raft: the client is closed")

var errDraining = notApplied(ErrClosed)

// Timeouts specifies what happens during [Client.Await] to the timeouts of the commands of Ask that
// have no callback, or whose actor has ended. A timeout only serves a caller that waits for the
// result. A job that has sent its commands, and then closes the client with ample time, wants those
// commands applied.
type Timeouts bool

const (
	// KeepTimeouts lets the commands time out as usual.
	KeepTimeouts Timeouts = false
	// LiftTimeouts suspends the timeouts while the group keeps applying commands.
	LiftTimeouts Timeouts = true
)

// Close implements raft.Client.Close.
func (c *Client) Close() {
	c.closing.Do(func() {
		close(c.closed)
		c.mu.Lock()
		for _, l := range c.lists() { // the worker fails admitted ones, but a callback may block it
			for l.firstWaiting != nil {
				l.firstWaiting.fail(ErrClosed)
			}
		}
		c.mu.Unlock()
		c.unsubscribeFromEvents()
		c.remoteRequests.close()
		c.deletion.close()
		c.router.Close()
		persystem.BeginStop(c.system)
		c.system.Root.Stop(c.worker.self)
	})
}

func (c *Client) isClosed() bool {
	select {
	case <-c.closed:
		return true
	default:
		return false
	}
}

// Shutdown implements raft.Client.Shutdown.
func (c *Client) Shutdown(ctx context.Context) error {
	defer c.Close()
	before := c.failures.Abandoned()
	left := c.Drain(ctx, LiftTimeouts)
	if left += c.failures.Abandoned() - before; left > 0 {
		return errors.Join(fmt.Errorf("raft: shutting the client down: %w: %d commands are "+
			"unfinished", raftpb.ErrUnknown, left), ctx.Err())
	}
	return nil
}

// Drain rejects all further commands, calls Await, and logs the number of commands that are left.
func (c *Client) Drain(ctx context.Context, timeouts Timeouts) (left int) {
	c.isDraining.Store(true)
	if deadline, ok := ctx.Deadline(); ok {
		c.mu.Lock()
		c.drain.began, c.drain.deadline = time.Now(), deadline
		c.mu.Unlock()
	}
	left = c.Await(ctx, timeouts)
	c.failures.flush(left)
	return left
}

// Await waits for the outcomes of the commands that are accepted so far. It gives up when ctx is
// done or the commands make no progress, and returns how many have no outcome.
func (c *Client) Await(ctx context.Context, timeouts Timeouts) (left int) {
	c.awaits.Add(1)
	defer c.awaits.Add(-1)
	p, outages, peers := c.progress(), sharedOutages.Of(c.system), c.peers()
	allowed := stallTimeout
	if deadline, ok := ctx.Deadline(); ok {
		allowed = min(allowed, time.Until(deadline))
	}
	goal, progressAt, hasLifted := p.applied+uint64(p.pending), time.Now(), false
	defer func() {
		if hasLifted && !c.isDraining.Load() { // after Drain, the client closes anyway
			c.timeoutLifts.Add(-1)
		}
	}()
	// New commands may keep an open client from ever being idle, so count the results instead. But
	// commands of Propose overtake the backlog, and their results count, too. So set the goal again
	// once all commands that are now in the backlog have started.
	var backlogStarted <-chan struct{}
	if c.backlog.isBusy.Load() {
		backlogStarted = c.backlog.mark(ctx)
	}
	for p.pending > 0 && (backlogStarted != nil || p.applied < goal || c.isDraining.Load()) {
		stalled := time.Since(progressAt)
		// The polling interval grows with the stall, and prolongs the stall by at most a sixteenth.
		if stalled >= stallTimeout || outages.explains(peers, p, allowed) ||
			retry.Sleep(ctx, time.Millisecond+stalled/16) != nil {
			outages.record(peers, c.progress())
			break
		}
		before := p.applied
		if p = c.progress(); p.applied > before {
			progressAt = time.Now()
			if timeouts == LiftTimeouts && !hasLifted {
				hasLifted = true
				c.timeoutLifts.Add(1)
			}
		}
		select {
		case <-backlogStarted:
			backlogStarted, goal = nil, p.applied+uint64(p.pending)
		default:
		}
	}
	return c.progress().pending
}

// A progress describes the commands of a client.
type progress struct {
	// pending counts the commands without an outcome, and applied all that have succeeded.
	pending int
	applied uint64
	// stalled is the time since the pending commands last got a result. isRejected is true if a member
	// has since returned a rejection that applies to all commands, such as NOT_LEADER.
	stalled    time.Duration
	isRejected bool
}

// progress returns the state of the client's commands. A command with a result is not pending while
// its callback is outstanding, because the caller may itself be a callback. A failed command stays
// pending until its error is in [Failures], because Shutdown then reads those errors.
func (c *Client) progress() progress {
	pending := int(c.backlog.count.Load()) // first, because commands move from there to the list
	c.mu.Lock()
	defer c.mu.Unlock()
	l := &c.commands
	for o := l.firstWaiting; o != nil; o = o.newer {
		if !o.isOrdered { // backlog.count includes the ordered commands
			pending++
		}
	}
	return progress{
		pending: pending + l.unfinished() + l.unreported, applied: l.applied,
		stalled: l.stalled(), isRejected: l.obstacle != nil,
	}
}

// peers returns the addresses of the members in other processes. If the client knows of none, it
// returns the address of its own actor system.
func (c *Client) peers() (addresses []string) {
	for _, member := range c.router.Members() {
		if !delivery.IsLocal(c.system, member) {
			addresses = append(addresses, member.Address)
		}
	}
	if len(addresses) == 0 {
		return []string{c.system.Address()}
	}
	return addresses
}
