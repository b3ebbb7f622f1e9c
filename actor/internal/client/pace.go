package client

import (
	"context"
	"errors"
	"fmt"
	"time"

	"example.com/raftactor/internal/contract/askqueue"
	"example.com/raftactor/raftpb"
)

// A command that times out in flight has an unknown outcome. In a burst that outlasts its deadline,
// that would happen to all commands in flight. So a client measures how fast its results arrive,
// and sends an ordered command only if the group can be expected to finish it in time. The others
// wait in the sendQueue, where their outcome is known, and are rejected when it is too late.

const (
	// backlogMin is the number of commands that are sent without any measurement.
	backlogMin = 16
	// reserveMax is the time for unforeseen delays that a command keeps after a long wait.
	reserveMax = 250 * time.Millisecond
	// A command waits for a better measurement only if it has the time for so many commits.
	commitsToMeasure = 16
	// progressTicks is the time after a result for which the group counts as working.
	progressTicks = int64(time.Second / clientTick)
)

var errTooLate = fmt.Errorf("%w: commands arrive faster than the group commits them: wait for "+
	"earlier results", raftpb.ErrOverloaded)

// A pace is the speed of a client's ordered commands.
type pace struct {
	// latency is that of the last result, whose command was sent with so many in flight, itself
	// included. depth is zero if there is no measurement.
	latency time.Duration
	depth   int
	// commit is the part of a latency that does not depend on the commands in flight.
	commit time.Duration
}

func (p *pace) record(latency time.Duration, depth int) {
	if depth == 1 || p.depth == 0 || latency < p.commit {
		p.commit = latency
	}
	p.latency, p.depth = latency, depth
}

// onIdle discards the measurement if another one costs little, because the next burst may have
// slower commands.
func (p *pace) onIdle() {
	if commitsToMeasure*p.commit <= reserveMax {
		p.depth = 0
	}
}

// A verdict says what happens to a command whose turn has come.
type verdict uint8

const (
	sendNow verdict = iota
	holdBack
	tooLate
)

// judge decides about a command with so many others in flight. It has waited for some time, and has
// some time left.
func (p *pace) judge(ahead int, waited, left time.Duration) verdict {
	left -= min(reserveMax, waited/8)
	isBacklog := ahead >= backlogMin
	scale := func(d time.Duration) time.Duration {
		return d * time.Duration(ahead) / time.Duration(max(1, p.depth))
	}
	if isBacklog && left > max(reserveMax, commitsToMeasure*p.commit) {
		// The latency grows at most as the commands in flight do. Half of the time is a margin.
		if p.depth < backlogMin/2 || 2*scale(p.latency+clientTick) > left {
			return holdBack
		}
		return sendNow
	}
	switch expected := p.commit + scale(max(0, p.latency-p.commit-clientTick)); {
	case expected+expected/4 <= left:
		return sendNow
	case waited >= reserveMax:
		return tooLate
	case isBacklog:
		return holdBack
	}
	return sendNow
}

// judge decides about the first ordered command in the queue. It is called with mu held, as are
// the two methods below.
func (f *inflightRequests) judge(o *clientRequest) verdict {
	if o.to != nil { // the outcome may be unknown already
		return sendNow
	}
	ahead, waited := f.sentCount(), o.waited()
	if ahead < backlogMin && waited < reserveMax {
		return sendNow
	}
	if deadline, ok := o.limit().Deadline(); ok {
		switch v := f.pace.judge(ahead, waited, time.Until(deadline)); {
		case v == tooLate && f.hasProgress():
			return tooLate
		case v != sendNow && ahead >= backlogMin: // an outage has an error of its own
			return holdBack
		}
	}
	if c := askqueue.Of(f.client).Closing(); c != nil &&
		f.pace.judge(ahead, time.Since(c.Began), time.Until(c.Deadline)) != sendNow {
		return holdBack
	}
	return sendNow
}

// sentCount returns the number of requests that await a reply.
func (f *inflightRequests) sentCount() int {
	return f.unresolved - len(f.queue.ordered) - len(f.queue.unordered)
}

func (f *inflightRequests) hasProgress() bool {
	return f.hasResult && f.client.worker.clock.Ticks()-f.progressAt <= progressTicks
}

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
	if (!isAdmitted || o.isQueued && o.to == nil) && o.waited() >= reserveMax && f.hasProgress() {
		return fmt.Errorf("%w: %w", err, errTooLate)
	}
	return err
}

// waited returns the time since an ordered command was accepted, until its first attempt.
func (o *clientRequest) waited() time.Duration {
	return time.Duration(o.inflight.client.worker.clock.Ticks()-o.time.Load()) * clientTick
}
