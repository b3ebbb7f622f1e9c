package dispatch

import (
	"example.com/raftactor/internal/wire/reject"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// commandOrder makes a leader append each sender's ordered commands in the order in which they were
// issued. The commands of one sender form a stream, in which each command names its predecessor.
//
// The leader appends a command only after it has appended the predecessor. A leader never removes
// its own entries, so the predecessor is then applied first, whichever member leads later (§3.5).
//
// A new leader knows no streams, and rejects a command that names a predecessor. The sender then
// resends its commands, starting with the oldest unanswered command, which names no predecessor.
type commandOrder struct {
	// last maps each stream to the highest command number that this member has appended in term. A
	// value that is too low is safe: it only causes a rejection.
	last map[uint64]uint64
	term node.Term
}

var outOfOrder = reject.New(raftpb.Code_OUT_OF_ORDER, raftpb.Outcome_NOT_APPLIED,
	"the command does not follow the sender's last one in the log of this leader; send the "+
		"commands again, from the oldest one without a result")

// allows reports whether the leader may append a command: either the command names no predecessor,
// or the predecessor was appended in this term.
func (o *commandOrder) allows(order request.Order, term node.Term) bool {
	if order.Number == 0 {
		return true
	}
	if o.term != term {
		o.last, o.term = map[uint64]uint64{}, term
	}
	return order.After <= o.last[order.Stream]
}

// add records a command for which allows has returned true. If a new stream would exceed
// streamsMax, add first forgets all streams.
func (o *commandOrder) add(order request.Order, streamsMax int) {
	if order.Number == 0 {
		return
	}
	last, isKnown := o.last[order.Stream]
	if !isKnown && len(o.last) >= streamsMax {
		clear(o.last)
	}
	o.last[order.Stream] = max(last, order.Number)
}

// undoAdd undoes add for a command that the node has not appended.
func (o *commandOrder) undoAdd(order request.Order) {
	if last := o.last[order.Stream]; order.Number != 0 && last > order.After {
		o.last[order.Stream] = order.After
	}
}
