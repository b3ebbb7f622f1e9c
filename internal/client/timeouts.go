package client

import (
	"context"
	"fmt"
	"time"

	"example.com/raftactor/internal/observe/tracing"
	"example.com/raftactor/internal/platform/reenter"
)

// Pacing (pace.go) holds commands back, and refuses those that would be late, so that their callers
// can send them again. A command that would have been applied without pacing must not be lost in
// this way, so the timeout of Ask is extended in two cases:
//
//   - A command without a callback has no caller that could repeat it. It is therefore never
//     refused, and does not time out while the group applies commands, even if it still waits for
//     room. It is still held back, so that the commands of other senders find a short backlog. A
//     command that was held back or in the backlog when the last result arrived also survives an
//     outage, and so do the commands after it, because one slow command looks like an outage. If
//     its caller's context or a closing client would end a command, it is sent at once, together
//     with the commands before it.
//   - A command that is sent shortly before its deadline may succeed, or time out with an unknown
//     outcome, and no rule can predict which. So with the default timeout, a command that has
//     waited in a backlog may await its result for askGrace longer, as long as results arrive.
//
// Pacing does not count on askGrace when it predicts whether a command finishes in time. An actor's
// own callers often wait as long as Ask does, and in a lasting overload each result would come too
// late for them. For the same reason, once a command has run out of time in an overload, commands
// with the default timeout are refused as soon as they are predicted to be late.

const (
	// askGrace is how long a command that was sent just before its deadline may await its result after
	// that deadline.
	askGrace = 500 * time.Millisecond
	// refusalLead is how long before the default timeout a command that is held back is refused. A
	// shared timeout may be 20 ms late, and the rest of the lead lets the refusal reach the actor's
	// caller.
	refusalLead = askTimeout / 64
)

// An Asker is the actor that has sent a command. The zero value stands for a goroutine.
type Asker struct{ instance *reenter.Instance }

// noCallback stands in for the instance of an actor that has passed no callback.
var noCallback = new(reenter.Instance)

// AskerOf returns the Asker for the actor instance that a callback belongs to. instance is nil if
// the actor has passed no callback.
func AskerOf(instance *reenter.Instance) Asker {
	if instance == nil {
		return Asker{noCallback}
	}
	return Asker{instance}
}

func (a Asker) isActor() bool { return a.instance != nil }

// isGone reports whether the command comes from Ask and its outcome will reach no callback: the
// actor has passed none, or has ended.
func (a Asker) isGone() bool {
	return a.instance == noCallback || a.instance != nil && a.instance.Life().Err() != nil
}

// hasNoCallback reports whether the command comes from Ask, and its actor has passed no callback.
func (a Asker) hasNoCallback() bool { return a.instance == noCallback }

// isUnawaited reports whether an ordered command is treated as if it had no callback. The command
// of an actor that has ended counts only during [Client.Await]. Otherwise the group would be busy
// with abandoned requests long after a peak.
func (o *clientRequest) isUnawaited() bool {
	return o.hasNoCallback || o.list.client.isUnawaited(o.Asker)
}

func (c *Client) isUnawaited(a Asker) bool {
	return a.hasNoCallback() || c.awaits.Load() > 0 && a.isGone()
}

// effectiveContext returns the context whose end fails the request, not counting askGrace. That is
// the caller's context, unless [LiftTimeouts] applies.
func (o *clientRequest) effectiveContext() context.Context {
	if o.list.client.timeoutLifts.Load() > 0 && o.Asker.isGone() {
		return context.Background()
	}
	return o.Context
}

// grantsGrace reports whether a command's timeout is extended by askGrace: it has the default
// timeout, and has waited in a backlog that is making progress.
func (l *requestList) grantsGrace(o *clientRequest) bool {
	return o.HasDefaultTimeout && l.client.isPaced && o.waited() >= longWait && l.hasProgress() &&
		o.Context.Err() == nil
}

// deadline returns the latest end of the request, if it has one.
func (o *clientRequest) deadline() (_ time.Time, ok bool) {
	deadline, ok := o.effectiveContext().Deadline()
	if o.hasGrace {
		deadline = deadline.Add(askGrace)
	}
	return deadline, ok
}

// mayLeaveLate reports whether a command may be sent after its timeout.
func (o *clientRequest) mayLeaveLate() bool {
	return o.list.client.isPaced && o.Asker.isActor() && o.isUnawaited()
}

// hasTimedOut reports whether the worker must fail a request because its time is over. It is false
// if a goroutine waits for the request, because that goroutine watches the context itself.
func (o *clientRequest) hasTimedOut() bool {
	if o.done != nil || o.effectiveContext().Err() == nil {
		return false
	}
	c := o.list.client
	silence := c.since(o.list.advancedAt)
	switch {
	case o.mayLeaveLate(): // slow commands are no outage
		return !o.list.isHolding && !o.list.hasBacklog &&
			silence > max(progressTime, 2*o.list.lastLatency)
	case o.hasGrace:
		deadline, _ := o.deadline()
		return !time.Now().Before(deadline) || silence > progressTime
	}
	return true
}

// expireBacklog fails the commands whose time is over while they wait in the backlog behind
// commands without a callback, which may stay there far beyond their own timeouts. Otherwise the
// commands reach the head of the backlog in time, and fail there. The caller does not hold the
// mutex.
func (w *clientWorker) expireBacklog() {
	c := w.client
	if c.backlog.unawaited.Load() == 0 {
		return
	}
	expired := c.backlog.removeExpired(c.isUnawaited)
	c.mu.Lock()
	cause := c.commands.refusal()
	c.mu.Unlock()
	for i := range expired {
		call := &expired[i]
		err := notApplied(fmt.Errorf("%w behind commands without a callback: %w",
			call.Context.Err(), cause))
		_, span := tracing.Begin(call.Context, tracing.Propose, c.failures.group, "")
		span.End(0, err)
		c.backlog.release(call, err)
	}
}
