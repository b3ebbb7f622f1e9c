package client

import (
	"context"
	"errors"
	"fmt"
	"time"
)

// A waitReason is the reason why a request may not be sent now.
type waitReason uint8

const (
	noReason waitReason = iota
	// tooLate: the command cannot finish before its deadline, so it fails instead of waiting.
	tooLate
	paused
	noSession
	// The remaining reasons end with the results of other requests.
	noRoom
	sessionFull
	noPredecessor
	memberOverloaded
	paced
)

func (r waitReason) endsWithResults() bool { return r >= noRoom }

// waitsFor describes each reason, for the error of a request whose context ended while it waited.
var waitsFor = map[waitReason]string{
	noSession:        "the group to open a session",
	noRoom:           "room within InFlightMax and InFlightBytesMax",
	sessionFull:      "room for its result in the session",
	noPredecessor:    "an earlier command",
	memberOverloaded: "room at an overloaded member",
	paced:            "the results of earlier commands",
}

const (
	// progressTime is how long after a result the group still counts as working. It is the longest
	// default election timeout, after which the group would replace a silent leader.
	progressTime = time.Second
	// longWait is the waiting time of a command that indicates an overload. It is far above the
	// time of an fsync, and far below the timeout of Ask.
	longWait = 200 * time.Millisecond
)

// reasonToWait decides whether a waiting or queued request may be sent. It changes nothing.
func (l *requestList) reasonToWait(o *clientRequest) waitReason {
	if o.state == waiting {
		return noRoom
	}
	if o.isPaused() {
		return paused
	}
	lowest, verdict := l.lowestSequence(), l.paceVerdict(o)
	distance := o.id.Sequence - lowest
	switch {
	case verdict == tooLate:
		return tooLate
	case l.lacksSession(o):
		return noSession
	case l.hasSessions && !l.results.hasRoom(distance):
		return sessionFull
	case !o.isOrdered:
		return noReason
	case o.predecessor(lowest) > l.order.sent:
		return noPredecessor
	case l.order.overloadLimit > 0 && distance >= l.order.overloadLimit:
		return memberOverloaded
	}
	return verdict
}

func (o *clientRequest) isPaused() bool { return o.dueAt > o.list.client.now() || o.isDropped }

// paceVerdict decides whether pacing (pace.go) allows a command to be sent now. It returns noReason
// if so, paced if the command must wait, and tooLate if it must fail.
func (l *requestList) paceVerdict(o *clientRequest) waitReason {
	// A command that was sent before is exempt: its outcome may be unknown already, so holding it back
	// gains nothing.
	if !o.isOrdered || !l.client.isPaced || o.wasSent() {
		return noReason
	}
	ahead, waited := l.orderedInFlight, o.waited()
	if !l.isJudged(waited) || o.id.Sequence <= l.order.lastExpiring {
		return noReason // see timeouts.go for the reasons
	}
	if o.isUnawaited() {
		return l.unawaitedVerdict(o)
	}
	deadline, hasDeadline := o.effectiveContext().Deadline()
	if d := l.client.drain; !d.deadline.IsZero() && (!hasDeadline || d.deadline.Before(deadline)) {
		// The client is closing, and will end this command at the drain's deadline and count it as
		// unfinished. Do not hold it back if a later command has no callback, because that command
		// would end together with this one.
		waited = min(waited, time.Since(d.began))
		if o.id.Sequence < l.order.lastUnawaited ||
			l.pace.judge(ahead, l.stalled(), waited, time.Until(d.deadline)) == noReason {
			return noReason
		}
		return paced
	}
	if !hasDeadline {
		return noReason
	}
	return l.awaitedVerdict(o, waited, time.Until(deadline))
}

// awaitedVerdict is the part of paceVerdict for a command whose caller waits for the outcome.
func (l *requestList) awaitedVerdict(o *clientRequest, waited, left time.Duration) waitReason {
	ahead, stalled := l.orderedInFlight, l.stalled()
	switch {
	case l.hasProgress() && left < min(l.overload.leftMin, waited):
		return tooLate
	case l.hasProgress() && !l.overload.isProved && o.HasDefaultTimeout:
		return l.pace.judgeWithGrace(ahead, stalled, waited, left)
	case l.hasProgress():
		return l.pace.judge(ahead, stalled, waited, left)
	case stalled > left, l.overload.isProved:
		return l.probeVerdict(o, waited+left, left)
	case ahead < backlogMin, l.pace.judge(ahead, stalled, waited, left) == noReason:
		return noReason // no results means an outage, which must not fail as an overload
	}
	return paced
}

// unawaitedVerdict is the part of paceVerdict for a command without a callback. It must not build a
// longer backlog than awaited commands do. Those have used about a third of their timeout when
// their backlog is longest, so it judges the command as if two thirds were left.
func (l *requestList) unawaitedVerdict(o *clientRequest) waitReason {
	deadline, hasDeadline := o.Context.Deadline()
	ahead, stalled := l.orderedInFlight, l.stalled()
	if !hasDeadline || l.client.awaits.Load() > 0 || ahead == 0 {
		return noReason
	}
	if l.client.term != 0 && stalled > longWait {
		return noReason // it is lost when the term ends, so send it now
	}
	timeout := o.waited() + time.Until(deadline)
	// No result has arrived while the command waited, so it can time out, and must reach the log
	// before it does. That also applies to the commands that wait for room, so a full list sends
	// sooner.
	if !l.isHolding && (stalled > timeout/2 || stalled > longWait && l.firstWaiting != nil) {
		return noReason
	}
	if l.pace.judge(ahead, stalled, 0, timeout-timeout/backlogShare) != noReason {
		return paced
	}
	return noReason
}

// isJudged reports whether pacing applies to a command. A new command is exempt while fewer than
// backlogMin are in flight, unless results have stopped arriving: even a few commands per timeout
// can keep a slow group overloaded.
func (l *requestList) isJudged(waited time.Duration) bool {
	return l.orderedInFlight >= backlogMin || waited >= longWait || l.stalled() > progressTime
}

// waited returns the time since the call of an ordered command that has not been sent.
func (o *clientRequest) waited() time.Duration { return o.list.client.since(o.dueAt) }

// stalled returns the time for which the requests in flight have seen no result.
func (l *requestList) stalled() time.Duration { return l.client.since(l.progressAt) }

func (l *requestList) hasProgress() bool { return l.hasResult && l.stalled() <= progressTime }

// explainExpiry returns the error of a request's context. If the request was never sent, the error
// also names the reason, unless a rejection is going to explain it.
func (l *requestList) explainExpiry(o *clientRequest) error {
	err := o.Context.Err()
	isListed := o.state == queued || o.waitEnded != nil
	switch {
	case o.wasSent() || o.state == finished:
	case o.isOrdered && errors.Is(err, context.DeadlineExceeded) && o.waited() >= longWait &&
		l.hasProgress():
		return fmt.Errorf("%w: %w", err, errTooLate)
	case isListed && (l.obstacle == nil || o.state == waiting):
		if what, ok := waitsFor[l.reasonToWait(o)]; ok {
			return fmt.Errorf("%w: the request was waiting for %s", err, what)
		}
	}
	return err
}
