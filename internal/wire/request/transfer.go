package request

import (
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

var transferPurposes = map[raftpb.TransferLeadership_Purpose]node.TransferPurpose{
	raftpb.TransferLeadership_PLACE:   node.TransferPlaces,
	raftpb.TransferLeadership_YIELD:   node.TransferYields,
	raftpb.TransferLeadership_BALANCE: node.TransferBalances,
}

// TransferEvent returns the event for a leadership transfer. An unknown purpose is treated as
// YIELD.
func TransferEvent(target node.ID, purpose raftpb.TransferLeadership_Purpose) node.Event {
	return &node.TransferLeadership{Target: target, Purpose: transferPurposes[purpose]}
}

func transferMessage(c *Request, timeoutMs int64) *raftpb.TransferLeadership {
	e := c.Change.(*node.TransferLeadership)
	m := &raftpb.TransferLeadership{
		Target: uint64(e.Target), TimeoutMs: timeoutMs, Tag: c.tag, Direct: c.NoForward,
	}
	for inMessage, inEvent := range transferPurposes {
		if inEvent == e.Purpose {
			m.Purpose = inMessage
		}
	}
	return m
}
