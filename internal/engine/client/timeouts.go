package client

import (
	"context"
	"time"
)

// The pace refuses a command so that its caller can send it again. That must not cost a command
// that would have been applied without the pace, so the timeout of Ask gives way in two cases:
//
//   - No caller can repeat a command without a callback, so the pace never holds it back. But it
//     keeps the order, and may wait behind a command that is held back. While the group applies
//     commands, its timeout therefore ends no sooner than askGrace after it was sent. If its
//     caller's context or a closing client would end it, the commands before it are sent, too. The
//     wait for room among those in flight has its usual timeout, which bounds the delay of others.
//   - Within a deadline, no rule can both send each command that would succeed and know each
//     outcome. So with the default timeout, a command that has waited in a backlog may await its
//     result for askGrace longer, as long as results arrive.

// askGrace pays for the margins of the pace: two reserves of 125 ms, and as much for the backlog.
const askGrace = 500 * time.Millisecond

// A graceState says whether a command may outlast its timeout by askGrace. Zero means never.
type graceState uint8

const (
	// gracePossible: the command has the default timeout, and its client has a pace.
	gracePossible graceState = iota + 1
	graceGranted
)

// grantsGrace reports whether a command leaves a backlog that advances. It is called with mu held.
func (f *inflightRequests) grantsGrace(o *clientRequest) bool {
	return o.grace == gracePossible && o.waited() >= longWait && f.hasProgress() &&
		o.ctx.Err() == nil
}

// isUnawaited reports whether no callback of the program will get the outcome of an ordered
// command.
func (o *clientRequest) isUnawaited() bool { return o.hasNoCallback || o.asker.IsGone() }

// limit returns the context that ends the request, except during its grace.
func (o *clientRequest) limit() context.Context {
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

// mayLeaveLate reports whether a command may be sent after its timeout.
func (o *clientRequest) mayLeaveLate() bool { return o.inflight.client.isPaced && o.asker.IsGone() }

// isInGrace reports whether a command whose timeout is over goes on.
func (o *clientRequest) isInGrace() bool {
	f := o.inflight
	since := func(tick int64) time.Duration {
		return time.Duration(f.client.worker.clock.Ticks()-tick) * clientTick
	}
	silence := since(f.advancedAt.Load())
	switch {
	case o.mayLeaveLate(): // slow commands are no outage
		usual := time.Duration(f.replyTicks.Load()) * clientTick
		isUnderWay := o.attempt.Load() == nil || since(o.time.Load()) < askGrace
		return isUnderWay && silence <= max(progressTime, 2*usual)
	case o.grace == graceGranted:
		deadline, _ := o.deadline()
		return time.Now().Before(deadline) && silence <= progressTime
	}
	return false
}
