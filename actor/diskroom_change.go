package raft

import (
	"slices"

	"example.com/raftactor/actor/internal/reject"
	"example.com/raftactor/actor/internal/request"
	"example.com/raftactor/node"
)

// checkChange returns the rejection of a change that would take the majority from the voters with
// room, or nil. The roll call does not show a full disk, because its empty entry fits into the
// store's reserve. But that entry makes a full follower renew its report.
//
// A deletion needs no further commands, and is a way to make room. In all releases, its requests
// differ from other changes only in that they name the group's id.
func (d *diskRoom) checkChange(c *request.Request) *Rejected {
	leaving := node.None
	switch e := c.Change.(type) {
	case *node.Demote:
		leaving = e.ID
	case *node.RemoveMember:
		leaving = e.ID
	}
	if !needsRollCall(c.Change) || c.HasGroupID {
		return nil
	}
	withRoom, full := d.liveVotersByRoom()
	voters := d.node.Configuration().VoterCount()
	losesMajority := len(withRoom) > voters/2 && len(withRoom)-1 <= (voters-1)/2
	if len(full) == 0 || !losesMajority || !slices.Contains(withRoom, leaving) {
		return nil
	}
	return reject.New(Code_FAILED_PRECONDITION, Outcome_NOT_APPLIED, "without the vote of member "+
		"%d, no majority has room for commands: make room on the full disk of member %d, remove "+
		"that member first, or force the change", leaving, full[0])
}

// liveVotersByRoom divides this leader and the voters that answer it.
func (d *diskRoom) liveVotersByRoom() (withRoom, full []ID) {
	add := func(id ID, isFull bool) {
		if isFull {
			full = append(full, id)
		} else {
			withRoom = append(withRoom, id)
		}
	}
	add(d.cfg.ID, isDiskFull(d.storage))
	for _, p := range d.node.Status().Peers {
		if d.isLiveVoter(&p) {
			add(p.ID, d.isFull(d.reports[p.ID]))
		}
	}
	return withRoom, full
}
