package client

import (
	"time"

	"example.com/raftactor/raftpb"
)

// The commands of ProposeAsync are ordered. Each attempt names the command's predecessor, and a
// leader appends it only after that one (../driver/commandstreams.go). This file has the client's
// part: who precedes whom, and when another attempt can succeed.
//
// What the predecessor is depends on how the command before has ended:
//
//   - It is in flight: it is the predecessor.
//   - It was applied: there is none, because all later entries follow it.
//   - It has failed and had no effect: its own predecessor takes its place.
//   - Its outcome is unknown: an attempt may still be under way, and must not be applied after a
//     later command. It stays the predecessor until all older requests have ended. The later
//     command then carries a higher lowest sequence, by which the session suppresses that attempt.

// A commandOrder is the state of a client's ordered commands. Guarded by the mu of its
// inflightRequests.
type commandOrder struct {
	// last is the predecessor of the next command, or zero.
	last uint64
	// sent is the sequence up to which the commands are expected to reach the leader's log in
	// order. It is zero after a rejection, because the attempts that follow the rejected one fail,
	// too.
	sent uint64
	// accepted limits the commands in flight after an overload, or is zero. Without it, the client
	// would send all waiting commands each time that the member has room for a few.
	accepted uint64
	// callbacks counts the commands with a callback.
	callbacks uint32
}

// add puts a new command after the others.
func (c *commandOrder) add(o *clientRequest) {
	o.after, c.last = c.last, o.id.Sequence
	if o.callback != nil {
		o.callbackNumber = c.callbacks
		c.callbacks++
	}
}

// allows reports whether an attempt that is sent now can be expected to be appended.
func (c *commandOrder) allows(o *clientRequest, lowest uint64) bool {
	return o.predecessor(lowest) <= c.sent &&
		(c.accepted == 0 || o.id.Sequence-lowest < c.accepted)
}

// remove takes a command that has ended out of the order.
func (c *commandOrder) remove(o *clientRequest) {
	heir := o.after
	switch {
	case o.err == nil:
		if heir = 0; c.accepted > 0 {
			c.accepted++
		}
	case o.inDoubt.Load() > 0:
		return
	}
	if c.last == o.id.Sequence {
		c.last = heir
		return
	}
	next := o.newer
	for next != nil && (!next.isOrdered || next.isResolved) {
		next = next.newer
	}
	if next != nil && next.after == o.id.Sequence {
		next.after = heir
	}
}

// predecessor returns the sequence of the command that the leader must have appended before this
// one, or zero. The caller holds inflight.mu.
func (o *clientRequest) predecessor(lowest uint64) uint64 {
	if o.after < lowest {
		return 0
	}
	return o.after
}

// takeBack prepares the next attempt of a command after a rejection. It reports whether the command
// has a predecessor. Then it needs no pause, because it waits for the attempts of that one.
func (f *inflightRequests) takeBack(o *clientRequest, code raftpb.Code) (hasPredecessor bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if code == raftpb.Code_CHANGE_IN_PROGRESS {
		// so that the commands behind many such get their turn
		f.queue.results.record(0)
		f.pace.depth = max(f.pace.depth, f.sentCount())
	}
	if !o.isOrdered {
		if code == raftpb.Code_CHANGE_IN_PROGRESS && o.inDoubt.Load() == 0 {
			f.renumber(o)
		}
		return false
	}
	c, lowest := &f.queue.order, f.lowestSequence()
	if o.id.Sequence <= c.sent {
		c.sent = 0
	}
	if older := max(o.id.Sequence-lowest, 1); code == raftpb.Code_OVERLOADED &&
		(c.accepted == 0 || older < c.accepted) {
		c.accepted = older
	}
	return o.predecessor(lowest) != 0
}

// isLeftBehind reports whether an ordered command is late at a member that the client has left. The
// later commands cannot pass it, so it does not wait there for all of its patience. At a
// member that works, it is likely to be only slow, and waits longer.
func (w *clientWorker) isLeftBehind(o *clientRequest, now int64) bool {
	route := w.client.route.Load()
	if !o.isOrdered || !o.isIdempotent() || o.attempt.Load() == nil || o.to == route {
		return false
	}
	transferTicks := int64(time.Duration(o.bytes) * patiencePerByte / clientTick)
	waited := now - o.waitsSince() - transferTicks
	if waited < lateTicks || isSameMember(o.to.pid, route.pid) {
		return false
	}
	return waited >= int64(progressTime/clientTick) ||
		!o.to.isDetour || !w.client.table.serves(o.to.pid, w.term)
}
