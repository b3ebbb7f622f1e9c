package dispatch

import (
	"errors"
	"maps"

	"example.com/raftactor/internal/engine/diskspace"
	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// rollCalls has the requests that may take a vote away, or ask what a stop would do, and wait for
// the answers of the remaining voters: see [node.RollCall]. Owned by the raft actor. The zero value
// has none.
type rollCalls map[*request.Request]*node.RollCall

// eventOf returns the event for a request other than a proposal.
func (r *rollCalls) eventOf(c *request.Request, leader *node.Node, room *diskspace.Tracker) node.Event {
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
	(*r)[c].FullDisks, (*r)[c].Distant = room.FullMembers(), distantMembers(leader)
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

// hold has a request wait that the node has rejected with err, if its roll call is still open.
// Otherwise it reports false, and a further attempt needs new replies.
func (r rollCalls) hold(c *request.Request, err error, w *waitingRequests) bool {
	if r[c] == nil || err != node.ErrNoContact {
		delete(r, c)
		return false
	}
	c.Submitted = false
	w.hold(c)
	w.seen = waitState{} // any turn may have the missing reply
	return true
}

// lackOf returns the result of a dry run that the node has rejected with err, if it has one.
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
