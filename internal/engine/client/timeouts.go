package client

import (
	"context"
	"time"

	"example.com/raftactor/internal/platform/reenter"
)

// The pace refuses a command so that its caller can send it again. That must not cost a command
// that would have been applied without the pace, so the timeout of Ask is extended in two cases:
//
//   - No caller can repeat a command without a callback, so the pace never refuses it, and it does
//     not time out while the group applies commands. It is held back, so that the commands of
//     others find a short backlog. Without the pace, it would be in the log by now, so commands
//     that were held back at the last result also outlast any outage. So do the commands behind
//     them, because a slow command looks like an outage. If its caller's context or a closing
//     client would end a command, it is sent at once, and so are the commands before it.
//   - Within a deadline, no rule can both send each command that would succeed and know each
//     outcome. So with the default timeout, a command that has waited in a backlog may await its
//     result for askGrace longer, as long as results arrive.
//
// The pace never plans with the grace. An actor's own callers often wait as long as Ask does, and
// in a lasting overload each result would come too late for them. For the same reason, predictions
// refuse commands with the default timeout as soon as one of them has proved the overload.

const (
	// askGrace covers a wrong prediction for a command that is sent just before its deadline.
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

// isGone reports whether the command is one of Ask, and no callback will get its outcome.
func (a Asker) isGone() bool {
	return a.instance == noCallback || a.instance != nil && a.instance.Life().Err() != nil
}

// isUnawaited reports whether an ordered command counts as one without a callback. The command of
// an actor that has ended counts only during [Client.Await]. Otherwise the group would be busy with
// abandoned requests long after a peak.
func (o *clientRequest) isUnawaited() bool {
	return o.hasNoCallback || o.Asker.instance == noCallback ||
		o.list.client.awaits.Load() > 0 && o.Asker.isGone()
}

// effectiveContext returns the context that ends the request, except during its grace. That is the
// caller's, unless [LiftTimeouts] applies.
func (o *clientRequest) effectiveContext() context.Context {
	if o.list.client.timeoutLifts.Load() > 0 && o.Asker.isGone() {
		return context.Background()
	}
	return o.Context
}

// grantsGrace reports whether a command gets askGrace: it has the default timeout, and has waited
// in a backlog that is making progress.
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
		return !o.list.isHolding && silence > max(progressTime, 2*o.list.lastLatency)
	case o.hasGrace:
		deadline, _ := o.deadline()
		return !time.Now().Before(deadline) || silence > progressTime
	}
	return true
}
