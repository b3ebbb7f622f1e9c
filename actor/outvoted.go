package raft

import (
	"slices"

	"example.com/raftactor/actor/internal/reject"
	"example.com/raftactor/node"
)

// A member is outvoted if a majority of the voters agrees on another state than its own. Its log is
// still right, so it goes on storing entries and voting, and the group keeps its majority. But its
// state must reach no client and no other member:
//
//   - It answers no query, and returns no result of its own machine (dispatch.go, the applier). It
//     still forwards commands, because their results come from the leader.
//   - Its streams end (standing.go), and it sends neither snapshots nor backups.
//   - It campaigns after all others. If only it has the newest entries, it has to win. It then
//     takes no command, and hands over as soon as another voter has those entries.
//
// The verdict has to outlast the majority that gave it. Otherwise the replacement of one correct
// voter would end it, and the new voter might get this member's snapshot.

// judge decides whether the member is outvoted, if a majority agrees on a state at the index of one
// of its hashes.
func (c *comparisons) judge(own *ownValue) {
	if own.Subject != node.SubjectState || own.Index < c.judgedAt {
		return
	}
	values := map[ID]uint64{c.cfg.ID: own.Value}
	for _, id := range own.answered {
		values[id] = own.Value
	}
	for _, v := range own.differing {
		values[v.peer] = v.Value
	}
	members, voters := c.node.Configuration(), map[uint64]int{}
	for id, value := range values {
		if members.IsVoter(id) {
			voters[value]++
		}
		if voters[value] > members.VoterCount()/2 {
			c.judgedAt = own.Index
			c.setOutvoted(value != own.Value)
			return
		}
	}
}

// reviewVerdict ends the verdict when no member is left that has another state, or when this member
// is the only voter.
func (c *comparisons) reviewVerdict() {
	members := c.node.Configuration()
	isOfState := func(d peerValue) bool { return d.Subject == node.SubjectState }
	if !slices.ContainsFunc(c.differences, isOfState) ||
		members.VoterCount() == 1 && members.IsVoter(c.cfg.ID) {
		c.setOutvoted(false)
	}
}

func (c *comparisons) setOutvoted(isOutvoted bool) {
	if c.isOutvoted.Swap(isOutvoted) == isOutvoted {
		return
	}
	if isOutvoted {
		c.logger.Error("a majority of the voters has another state: this member stops serving")
	}
	c.report()
}

// outvotedLeader rejects the commands of an outvoted leader, which is about to hand over.
var outvotedLeader = reject.ForNow(Code_TRANSFERRING, Outcome_NOT_APPLIED,
	"the leader has another state than a majority of the voters, and takes no commands")
