package client

import (
	"context"
	"errors"
	"fmt"
	"time"

	"example.com/raftactor/raftpb"
)

// An overload or an outage leaves a queue of commands that are about to expire. If the client kept
// sending the oldest one, each command would leave at its last moment and time out in flight. The
// queue would then never shrink, even after its cause had ended. So the client refuses the old
// commands, and serves the fresh ones. This file decides which commands are too old.

var (
	errTooLate = fmt.Errorf("%w: commands arrive faster than the group commits them: wait for "+
		"earlier results", raftpb.ErrOverloaded)
	errNoResults = fmt.Errorf("%w: the group is not answering, and too little time is left",
		context.DeadlineExceeded)
)

// An overload describes the commands that have run out of time although results were arriving.
type overload struct {
	// isProved is true once a command has run out of time in this way. provedAt is that time, by
	// the worker's clock.
	isProved bool
	provedAt time.Duration
	// leftMin is the minimum time until its deadline that a command needs in order to be sent. It
	// applies only once the command has used half of its timeout.
	leftMin time.Duration
}

// record records a command that has run out of time in the queue. leftMin grows for as long as
// commands keep failing. The remaining commands of a single burst all fail at the same time, so
// they do not raise leftMin for later commands.
func (v *overload) record(now, waited time.Duration) {
	if !v.isProved {
		v.isProved, v.provedAt = true, now
	}
	v.leftMin = max(v.leftMin, min(now-v.provedAt, waited))
}

// provesOverload reports whether the failure of a request is evidence of an [overload]. A command
// that expires while older commands are still queued is not: it merely had a shorter timeout.
func (l *requestList) provesOverload(o *clientRequest, err error) bool {
	return o.isOrdered && l.firstQueued != nil && o.id.Sequence <= l.firstQueued.id.Sequence &&
		l.hasProgress() && (errors.Is(err, errTooLate) || errors.Is(err, context.DeadlineExceeded))
}

// probeVerdict decides whether to send a command while no results arrive. It is used if the last
// result is longer ago than the command has time left. It is also used in an overload, where the
// commands of other senders cause gaps between results. One command at a time probes the group, so
// that the outcomes of the others stay known. The latency after an outage is unknown, so the probes
// get more time as the outage goes on.
func (l *requestList) probeVerdict(o *clientRequest, timeout, left time.Duration) waitReason {
	isProbing := l.orderedInFlight > 0
	// The command is in the way if it would be the next probe, or if a later command without a
	// callback would wait behind it until both time out.
	isInTheWay := !isProbing || o.id.Sequence < l.order.lastUnawaited
	// A first command waits for its session, so an outage that is shorter than its timeout may
	// still end without any failure. After a result, the gap may instead be the backlog of other
	// senders.
	isFirst := !l.hasResult && l.stalled() <= timeout
	switch {
	case isInTheWay && !isFirst && left < min(l.stalled()/4, timeout-timeout/8):
		return tooLate
	case isProbing:
		return paced
	}
	return noReason
}

// refusal returns the error of a command that is tooLate. It distinguishes an outage from an
// overload.
func (l *requestList) refusal() error {
	if l.hasProgress() {
		return errTooLate
	}
	return errNoResults
}
