package client

import "example.com/raftactor/raftpb"

// The commands of ProposeAsync are ordered. Each attempt names the command's predecessor, and a
// leader appends it only after that predecessor (/actor/internal/dispatch/order.go). This file
// contains the client's part: it decides which command is the predecessor, and when another attempt
// can succeed.
//
// A command's predecessor depends on the state of the previous command:
//
//   - It is in flight: it is the predecessor.
//   - It was applied: there is none, because all later entries follow it.
//   - It has failed and had no effect: its own predecessor takes its place.
//   - Its outcome is unknown: an attempt may still be under way, and must not be applied after a
//     later command. It stays the predecessor until all older requests have ended. The later
//     command then reports a lowest unanswered sequence above the failed command's, which makes the
//     session drop that attempt.

// A commandOrder is the state of a client's ordered commands.
type commandOrder struct {
	// last is the predecessor of the next command, or zero.
	last uint64
	// sent is the sequence up to which the commands are expected to reach the leader's log in
	// order. It is zero after a rejection, because the attempts that follow the rejected one fail,
	// too.
	sent uint64
	// overloadLimit limits the commands in flight after a member has rejected one as OVERLOADED. Zero
	// means no limit. Without it, the client would send all queued commands each time that the member
	// has room for a few. As TCP's window does, it grows by one with each result.
	overloadLimit uint64
	// lastUnawaited is the sequence of the newest command without a callback. lastExpiring is the
	// sequence of the newest command without a callback that ends with its caller's context.
	lastUnawaited, lastExpiring uint64
}

// add puts a new command after the others.
func (c *commandOrder) add(o *clientRequest) {
	o.after, c.last = c.last, o.id.Sequence
	if o.isUnawaited() {
		c.lastUnawaited = o.id.Sequence
		if !o.Asker.isActor() {
			c.lastExpiring = o.id.Sequence
		}
	}
}

// remove takes a command that has finished out of the order. o is its element of the list.
func (c *commandOrder) remove(o *clientRequest, sequence uint64) {
	heir := o.after
	switch {
	case o.err == nil:
		heir = 0
		c.raiseLimit()
	case o.attemptsInDoubt > 0:
		return
	}
	if c.last == sequence {
		c.last = heir
		return
	}
	next := o.newer
	for next != nil && (!next.isOrdered || next.state == finished) {
		next = next.newer
	}
	if next != nil && next.after == sequence {
		next.after = heir
	}
}

// raiseLimit records a result.
func (c *commandOrder) raiseLimit() {
	if c.overloadLimit > 0 {
		c.overloadLimit++
	}
}

// predecessor returns the sequence of the command that the leader must have appended before this
// one, or zero.
func (o *clientRequest) predecessor(lowest uint64) uint64 {
	if o.after < lowest {
		return 0
	}
	return o.after
}

// prepareRetry prepares the next attempt of a command after a rejection. It reports whether the
// command has a predecessor. If so, the command needs no pause, because it waits for its
// predecessor anyway.
func (l *requestList) prepareRetry(o *clientRequest, code raftpb.Code) (hasPredecessor bool) {
	if code == raftpb.Code_CHANGE_IN_PROGRESS {
		// The command was refused because it needs a newer version of the group. Relax the limits on
		// commands in flight (resultWindow and pace), so that the commands behind many refused ones are
		// still sent.
		l.results.record(0)
		l.pace.depth = max(l.pace.depth, l.orderedInFlight)
		l.isHolding, l.hasBacklog = false, false // commands that wait for an upgrade may time out
	}
	if !o.isOrdered {
		if code == raftpb.Code_CHANGE_IN_PROGRESS && o.attemptsInDoubt == 0 {
			l.renumber(o)
		}
		return false
	}
	c, lowest := &l.order, l.lowestSequence()
	if o.id.Sequence <= c.sent {
		c.sent = 0
	}
	if older := max(o.id.Sequence-lowest, 1); code == raftpb.Code_OVERLOADED &&
		(c.overloadLimit == 0 || older < c.overloadLimit) {
		c.overloadLimit = older
	}
	return o.predecessor(lowest) != 0
}
