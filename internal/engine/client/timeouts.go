package client

import (
	"context"
	"time"
)

// The pace refuses a command so that its caller can send it again. That must not cost a command
// that would have been applied without the pace, so the timeout of Ask gives way in two cases:
//
//   - No caller can repeat a command without a callback, so the pace never holds it back. But it
//     keeps the order, and may wait behind a command that is held back. Its timeout therefore does
//     not run out while the group applies commands. If its caller's context or a closing client
//     would end it, the commands before it are sent, too.
//   - Within a deadline, no rule can both send each command that would succeed and know each
//     outcome. So with the default timeout, a command that has waited in a backlog may await its
//     result for askGrace longer, as long as results arrive.

// askGrace pays for the margins of the pace: two reserves of 125 ms, and as much for the backlog.
const askGrace = 500 * time.Millisecond

// A graceState says whether a command may outlast its timeout by askGrace.
type graceState uint8

const (
	noGrace graceState = iota
	// gracePossible: the command has the default timeout, and its client has a pace.
	gracePossible
	graceGranted
)

// grantsGrace reports whether a command leaves a backlog that advances. It is called with mu held.
func (f *inflightRequests) grantsGrace(o *clientRequest) bool {
	return o.grace == gracePossible && o.waited() >= longWait && f.hasProgress() &&
		o.ctx.Err() == nil
}

// isUnawaited reports whether no callback of the program will get the outcome of an ordered command.
func (o *clientRequest) isUnawaited() bool { return o.hasNoCallback || o.asker.IsGone() }

// limit returns the context that ends the request.
func (o *clientRequest) limit() context.Context {
	if o.inflight.isHolding.Load() && o.asker.IsGone() {
		return context.Background()
	}
	return o.inflight.client.queue.Limit(o.ctx, o.asker)
}

// deadline returns the latest end of the request, if it has one.
func (o *clientRequest) deadline() (_ time.Time, ok bool) {
	deadline, ok := o.limit().Deadline()
	if o.grace == graceGranted {
		deadline = deadline.Add(askGrace)
	}
	return deadline, ok
}

// isInGrace reports whether a command whose timeout is over still awaits its result.
func (o *clientRequest) isInGrace() bool {
	if o.grace != graceGranted {
		return false
	}
	deadline, _ := o.deadline()
	silence := o.inflight.client.worker.clock.Ticks() - o.inflight.advancedAt.Load()
	return time.Now().Before(deadline) && time.Duration(silence)*clientTick <= progressTime
}

// restoreTimeoutsIfStalled lets the commands without a callback time out in an outage.
func (f *inflightRequests) restoreTimeoutsIfStalled() {
	if !f.isHolding.Load() {
		return
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.stalled() >= askTimeout {
		f.isHolding.Store(false)
	}
}
