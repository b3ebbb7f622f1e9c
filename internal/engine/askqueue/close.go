package askqueue

import (
	"context"
	"time"

	"example.com/raftactor/internal/platform/async"
)

// Progress describes the commands of a client.
type Progress struct {
	// Pending counts the commands without an outcome, except for those in a call of Send.
	Pending int
	// Applied counts all commands that have succeeded.
	Applied uint64
	// Stalled is the time for which the pending commands have seen no result. IsRejected: a member
	// has since given a rejection that any command would get.
	Stalled    time.Duration
	IsRejected bool
}

// A Patience says how long a wait keeps the commands that no caller awaits.
type Patience bool

const (
	// UntilTimeout leaves them their own timeouts.
	UntilTimeout Patience = false
	// WhileProgress keeps them while commands are applied.
	WhileProgress Patience = true
)

// Closing is the time that a call of Finish has.
type Closing struct{ Began, Deadline time.Time }

// Closing returns nil unless Finish has begun with a deadline.
func (q *Queue) Closing() *Closing { return q.closing.Load() }

// Err returns the error of a new command once Finish has begun, and nil before.
func (q *Queue) Err() error {
	if q.isClosed.Load() {
		return notApplied(q.cfg.ErrClosed)
	}
	return nil
}

// Finish rejects all further commands, calls Await, and logs the number of commands that are left.
func (q *Queue) Finish(ctx context.Context, patience Patience) (left int) {
	q.isClosed.Store(true)
	if deadline, ok := ctx.Deadline(); ok {
		q.closing.Store(&Closing{time.Now(), deadline})
	}
	left = q.Await(ctx, patience)
	q.cfg.Failures.flush(left)
	return left
}

// Await waits for the outcomes of the commands that are accepted so far. It gives up when ctx is
// done or the commands make no progress, and returns how many have no outcome.
func (q *Queue) Await(ctx context.Context, patience Patience) (left int) {
	p, shared, peers := q.progress(), allowances.Of(q.cfg.System), q.client.Peers()
	allowed := stallTimeout
	if deadline, ok := ctx.Deadline(); ok {
		allowed = min(allowed, time.Until(deadline))
	}
	goal, progressAt, isPatient := p.Applied+uint64(p.Pending), time.Now(), false
	defer func() {
		if isPatient && !q.isClosed.Load() { // otherwise the client ends the commands next
			q.patient.Add(-1)
		}
	}()
	// New commands may keep an open queue from ever being empty, so it counts the results. Those of
	// Propose overtake the line, so the count begins again when the present line is in flight.
	var line <-chan struct{}
	if q.isBusy.Load() {
		line = q.markLine()
	}
	for p.Pending > 0 && (line != nil || p.Applied < goal || q.isClosed.Load()) {
		stalled := time.Since(progressAt)
		if stalled >= stallTimeout || shared.isSpentFor(peers, p, allowed) ||
			async.Sleep(ctx, time.Millisecond+stalled/16) != nil {
			shared.spend(peers, q.progress())
			break
		}
		before := p.Applied
		if p = q.progress(); p.Applied > before {
			progressAt = time.Now()
			if patience == WhileProgress && !isPatient {
				isPatient = true
				q.patient.Add(1)
			}
		}
		select {
		case <-line:
			line, goal = nil, p.Applied+uint64(p.Pending)
		default:
		}
	}
	return q.progress().Pending
}

// progress is that of the client, with the commands that wait here.
func (q *Queue) progress() Progress {
	waiting := int(q.count.Load()) // first, because commands move from here to the client
	p := q.client.Progress()
	p.Pending += waiting
	return p
}
