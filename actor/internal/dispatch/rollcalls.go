package dispatch

import (
	"errors"
	"maps"

	"example.com/raftactor/actor/internal/diskspace"
	"example.com/raftactor/internal/wire/request"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// rollCalls maps requests to their running roll calls. The raft actor owns the map, which may be
// nil.
//
// Removing one of three voters while a second voter is down would leave no quorum. So the leader
// first waits for fresh replies from the remaining voters: a roll call (see [node.RollCall]). It
// does so before it replaces a member, and before a removal or demotion without Force. A roll call
// also answers a stop check, which asks whether a member can safely stop.
type rollCalls map[*request.Request]*node.RollCall

// eventOf returns the node's event for a membership change, a leadership transfer or a stop check.
// If the request needs a quorum check, the event is a [node.RollCall], which is reused each time
// the request is retried.
func (r *rollCalls) eventOf(
	c *request.Request, leader *node.Node, diskSpace *diskspace.Tracker,
) node.Event {
	dryRun, isDryRun := c.Change.(*node.RollCall)
	if !isDryRun && !needsRollCall(c.Change) {
		return c.Change
	}
	if *r == nil {
		*r = rollCalls{}
	}
	maps.DeleteFunc(*r, func(other *request.Request, _ *node.RollCall) bool {
		return other.Answered.Load()
	})
	if isDryRun {
		(*r)[c] = dryRun
	} else if (*r)[c] == nil {
		(*r)[c] = &node.RollCall{Change: c.Change, EndsGroup: c.Purpose == request.ForDeletion}
	}
	(*r)[c].FullDisks, (*r)[c].Distant = diskSpace.FullMembers(), distantMembers(leader)
	return (*r)[c]
}

func distantMembers(leader *node.Node) (distant []node.ID) {
	for _, p := range leader.Status().Peers {
		if p.Distant {
			distant = append(distant, p.ID)
		}
	}
	return distant
}

func needsRollCall(change node.Event) bool {
	switch e := change.(type) {
	case *node.AddMember:
		return e.Replace
	case *node.Demote:
		return !e.Force
	case *node.RemoveMember:
		return !e.Force
	}
	return false
}

// hold keeps a request for a retry if err means that its quorum check still waits for replies from
// voters. Otherwise hold discards the check and returns false, so a later attempt needs new
// replies.
func (r rollCalls) hold(c *request.Request, err error, w *waitingRequests) bool {
	if r[c] == nil || err != node.ErrNoContact {
		delete(r, c)
		return false
	}
	c.Submitted = false
	w.hold(c)
	w.seen = waitState{} // retry in the next turn, which may bring the missing reply
	return true
}

// lackOf converts the result of a stop check, which asks whether a member can safely stop. It
// returns what the group would lack without the member, for example a majority. The node reports
// every result of a stop check as an error, even the result that the member is not needed. isResult
// is false if err is a real failure.
func lackOf(err error) (_ raftpb.StopChecked_Lack, isResult bool) {
	switch {
	case errors.Is(err, node.ErrNeededToStore):
		return raftpb.StopChecked_MAJORITY, true
	case errors.Is(err, node.ErrNeededToApply):
		return raftpb.StopChecked_MACHINE, true
	case errors.Is(err, node.ErrNeededToElect):
		return raftpb.StopChecked_LINKS, true
	}
	return raftpb.StopChecked_NOTHING, errors.Is(err, node.ErrNotNeeded)
}
