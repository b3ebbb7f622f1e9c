package divergence

import (
	"fmt"

	"example.com/raftactor/node"
)

// A member is outvoted if a majority of the voters agrees on another state than its own. Its log is
// still right, so it goes on storing entries and voting, and the group keeps its majority. But its
// state must reach no client and no other member:
//
//   - It answers no query, and returns no result of its own machine (dispatch.go, the applier). It
//     still forwards commands, because their results come from the leader.
//   - Its streams end (standing.go), and it sends neither snapshots nor backups. Instead, it
//     keeps its log for members that are behind.
//   - It campaigns after all others. If only it has the newest entries, it has to win. It then
//     takes no command, and hands over as soon as another voter has those entries.
//
// The verdict has to outlast the majority that gave it. Otherwise the replacement of one correct
// voter would end it, and the new voter might get this member's snapshot. For the same reason, the
// node keeps it across a restart.
//
// Only hashes of states outvote a member. Release 0.6 also did so for different results, which
// prove nothing (inquiry.go). A member that finds such a verdict in its directory keeps it only
// while a comparison of states can replace it.

// checkMajority decides whether the member is outvoted, if a majority agrees on a state at the index of one
// of its hashes.
func (c *comparisons) checkMajority(own *ownValue) {
	if own.Subject != node.SubjectState || own.Index < max(c.agreedAt, c.Node.Outvoted().Index) {
		return
	}
	values := map[node.ID]uint64{c.Config.ID: own.Value}
	for _, id := range own.answered {
		values[id] = own.Value
	}
	for _, v := range own.differing {
		values[v.peer] = v.Value
	}
	members, voters := c.Node.Configuration(), map[uint64]int{}
	for id, value := range values {
		if members.IsVoter(id) {
			voters[value]++
		}
		if voters[value] > members.VoterCount()/2 {
			c.onMajority(own.Index, value == own.Value)
			return
		}
	}
}

// onMajority handles the agreement of a majority on the state at an index.
func (c *comparisons) onMajority(index node.Index, isOwnState bool) {
	c.agreedAt = index
	if index >= c.request.index || !isOwnState {
		c.endRequest()
	}
	switch verdict := c.Node.Outvoted(); {
	case isOwnState:
		c.setVerdict(node.Outvoted{})
	case verdict.Index == 0 || verdict.ByResults:
		c.setVerdict(node.Outvoted{Index: index})
	}
}

// recallVerdict continues a verdict from before the start. The operator may have removed its cause,
// so the member asks for a new comparison. It also records which entries the member replays.
func (c *comparisons) recallVerdict() {
	c.replayEnd = c.Node.Status().LastIndex
	if verdict := c.Node.Outvoted(); verdict.Index != 0 {
		c.publishVerdict()
		c.requestHashes(verdict.Index)
	}
}

// reviewVerdict ends a verdict that no comparison can confirm: that of the only voter, and one
// that rests on results if the state has no hash.
func (c *comparisons) reviewVerdict() {
	members := c.Node.Configuration()
	isOnlyVoter := members.VoterCount() == 1 && members.IsVoter(c.Config.ID)
	if isOnlyVoter || c.Node.Outvoted().ByResults && c.Machine != nil && !c.canHash() {
		c.setVerdict(node.Outvoted{})
	}
}

func (c *comparisons) setVerdict(verdict node.Outvoted) {
	if verdict != c.Node.Outvoted() && !c.IsStopped() {
		c.Step(new(verdict))
		c.publishVerdict()
	}
}

// publishVerdict passes the node's verdict to the other parts of the member, and reports it.
func (c *comparisons) publishVerdict() {
	c.IsOutvoted.Store(c.Node.Outvoted().Index != 0)
	if c.IsOutvoted.Load() {
		c.Logger.Error("a majority of the voters has another state: this member stops serving",
			"detail", c.describeVerdict())
	} else {
		c.Logger.Info("no longer outvoted: this member serves again")
	}
	c.report()
}

func (c *comparisons) describeVerdict() string {
	const format = "a majority of the voters has %s than this member, which therefore serves no " +
		"reads and does not lead; %s"
	switch verdict := c.Node.Outvoted(); {
	case verdict.ByResults:
		return fmt.Sprintf(format, "other results", fmt.Sprintf("they differ in the commands up "+
			"to %d, and no hash shows that the states are equal", verdict.Index))
	case len(c.differences) > 0:
		return fmt.Sprintf(format, "another state", c.differences[0].difference())
	default:
		return fmt.Sprintf(format, "another state", fmt.Sprintf("that was found at index %d, and "+
			"no majority has confirmed this member's state since", verdict.Index))
	}
}
