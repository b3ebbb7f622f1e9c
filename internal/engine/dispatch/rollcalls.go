package dispatch

import (
	"errors"
	"maps"

	"example.com/raftactor/internal/engine/diskspace"
	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// rollCalls maps requests to their running roll calls. In a roll call, the leader checks that a
// quorum would remain without a given voter, by waiting for fresh replies from the other voters
// (see [node.RollCall]). It does so before it removes, demotes or replaces a member, and for a
// request that asks whether a member can safely stop. The raft actor owns the map, which may be
// nil.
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
		(*r)[c] = &node.RollCall{Change: c.Change, EndsGroup: c.IsOfDeletion}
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

// lackOf converts the node's error for a stop check to what the group would lack if the member
// stopped. The node reports every result of this check as an error. isResult is false if err is a
// real failure instead.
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
