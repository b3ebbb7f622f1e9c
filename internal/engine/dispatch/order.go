package dispatch

import (
	"example.com/raftactor/internal/engine/reject"
	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// commandOrder let a leader append the ordered commands of each sender in their order. A stream
// has the commands of one sender, and each of them names its predecessor.
//
// A leader never removes an entry from its own log. So if it appends a command only after it has
// appended the predecessor, the predecessor is committed and applied first, whichever member leads
// later (§3.5). A new leader knows no stream, and needs none: the sender then repeats its commands
// from the oldest one without a result, which has no predecessor.
type commandOrder struct {
	// last has the highest number that this member has appended in term, for each stream. A lower
	// number than the true one only causes a rejection.
	last map[uint64]uint64
	term node.Term
}

var outOfOrder = reject.New(raftpb.Code_OUT_OF_ORDER, raftpb.Outcome_NOT_APPLIED,
	"the command does not follow the sender's last one in the log of this leader; send the "+
		"commands again, from the oldest one without a result")

// allows reports whether the leader of a term may append a command.
func (s *commandOrder) allows(order request.Order, term node.Term) bool {
	if order.Number == 0 {
		return true
	}
	if s.term != term {
		s.last, s.term = map[uint64]uint64{}, term
	}
	return order.After <= s.last[order.Stream]
}

// add records a command that allows has accepted, and keeps at most so many streams.
func (s *commandOrder) add(order request.Order, streamsMax int) {
	if order.Number == 0 {
		return
	}
	last, isKnown := s.last[order.Stream]
	if !isKnown && len(s.last) >= streamsMax {
		clear(s.last)
	}
	s.last[order.Stream] = max(last, order.Number)
}

// takeBack undoes add for a command that the node has not appended.
func (s *commandOrder) takeBack(order request.Order) {
	if last := s.last[order.Stream]; order.Number != 0 && last > order.After {
		s.last[order.Stream] = order.After
	}
}
