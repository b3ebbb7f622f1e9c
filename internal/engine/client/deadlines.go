package client

import (
	"context"
	"errors"
	"fmt"
	"time"

	"example.com/raftactor/raftpb"
)

const (
	// progressTime is the time after a result for which the group counts as working.
	progressTime = time.Second
	// longWait is the time after which a waiting command shows an overload.
	longWait = 200 * time.Millisecond
)

var errTooLate = fmt.Errorf("%w: commands arrive faster than the group commits them: wait for "+
	"earlier results", raftpb.ErrOverloaded)

// isJudged reports whether the pace concerns a command. A few new ones always pass.
func isJudged(ahead int, waited time.Duration) bool {
	return ahead >= backlogMin || waited >= longWait
}

// judge applies the pace to the first ordered command in the queue. It is called with mu held, as
// are the four methods below.
func (f *inflightRequests) judge(o *clientRequest) verdict {
	ahead, waited := f.sentCount(), o.waited()
	switch {
	case !f.client.isPaced, !isJudged(ahead, waited):
		return sendNow
	case o.to != nil: // the outcome may be unknown already
		return sendNow
	case o.isUnawaited(), o.id.Sequence < f.queue.lastExpiring: // see timeouts.go
		return sendNow
	}
	return f.predict(o, ahead, waited)
}

// predict returns the verdict for a command whose caller learns of a refusal.
func (f *inflightRequests) predict(o *clientRequest, ahead int, waited time.Duration) verdict {
	deadline, hasDeadline := o.limit().Deadline()
	closing := f.client.queue.Closing()
	if closing != nil && (!hasDeadline || closing.Deadline.Before(deadline)) {
		if o.id.Sequence < f.queue.lastUnawaited { // it would end together with this command
			return sendNow
		}
		// A closing client ends the command, and counts it.
		waited = min(waited, time.Since(closing.Began))
		return min(f.pace.judge(ahead, f.stalled(), waited, time.Until(closing.Deadline)), holdBack)
	}
	if !hasDeadline {
		return sendNow
	}
	left := time.Until(deadline)
	if o.grace == gracePossible && f.hasProgress() {
		return f.pace.judgeWithGrace(ahead, f.stalled(), waited, left)
	}
	v := f.pace.judge(ahead, f.stalled(), waited, left)
	switch {
	case v == sendNow || f.hasProgress():
		return v
	case ahead < backlogMin: // an outage is no overload, and has an error of its own
		return sendNow
	}
	return holdBack
}

// sentCount returns the number of requests that await a reply.
func (f *inflightRequests) sentCount() int {
	return f.unresolved - len(f.queue.ordered) - len(f.queue.unordered)
}

// stalled returns the time for which the requests in flight have seen no result.
func (f *inflightRequests) stalled() time.Duration {
	return time.Duration(f.client.worker.clock.Ticks()-f.progressAt) * clientTick
}

func (f *inflightRequests) hasProgress() bool { return f.hasResult && f.stalled() <= progressTime }

// nextTooLate returns the command whose turn it is, if that is too late, and otherwise nil.
func (f *inflightRequests) nextTooLate() *clientRequest {
	f.mu.Lock()
	defer f.mu.Unlock()
	if q := f.queue.ordered; len(q) > 0 && f.judge(q[0]) == tooLate {
		return q[0]
	}
	return nil
}

// explainExpiry names the overload in the error of a command that has timed out before its turn.
func (f *inflightRequests) explainExpiry(o *clientRequest, err error) error {
	if !o.isOrdered || !errors.Is(err, context.DeadlineExceeded) {
		return err
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	isAdmitted := o.id.Sequence != 0
	if (!isAdmitted || o.isQueued && o.to == nil) && o.waited() >= longWait && f.hasProgress() {
		return fmt.Errorf("%w: %w", err, errTooLate)
	}
	return err
}

// waited returns the time since an ordered command was accepted, until its first attempt.
func (o *clientRequest) waited() time.Duration {
	return time.Duration(o.inflight.client.worker.clock.Ticks()-o.time.Load()) * clientTick
}
