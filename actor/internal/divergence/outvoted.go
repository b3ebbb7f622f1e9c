package divergence

import (
	"fmt"

	"example.com/raftactor/node"
)

// A member is "outvoted" if a majority of the voters agrees on a state that differs from the
// member's state. The member's log is still correct, so the member keeps storing entries and
// voting, and the group keeps its quorum. But the wrong state must reach no client and no peer:
//
//   - The member answers no query, and returns no result from its own state machine (packages
//     dispatch and apply). It still forwards commands, because their results come from the leader.
//   - The member ends its subscriptions (package belonging), and sends neither snapshots nor
//     backups. Instead, it keeps its log for peers that are behind.
//   - The member campaigns after all other voters. It must still win if no other voter stores the
//     newest entries. It then accepts no command, and transfers the leadership as soon as a
//     different voter stores those entries.
//
// The member stays outvoted even if the majority that contradicted it no longer exists. Otherwise,
// replacing one correct voter would let the member serve again, and the new voter might receive a
// snapshot of the wrong state. For the same reason, the node stores node.Outvoted across restarts.
//
// Only state hashes can outvote a member. But a store from release 0.6 may record that the member
// was outvoted for different results, which prove nothing (hashrequests.go). If the member can hash
// its state, it stays outvoted until a comparison of states decides. Otherwise it serves again.

// checkMajority counts the voters' state hashes at own.Index. If a majority agrees on one hash,
// that hash decides whether this member's state is correct.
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

// onMajority records that a majority of the voters agrees on the state at index. isOwnState is true
// if this member has the same state. If it does not, the member stops serving.
func (c *comparisons) onMajority(index node.Index, isOwnState bool) {
	c.agreedAt = index
	if index >= c.request.index || !isOwnState {
		c.endRequest()
	}
	switch outvoted := c.Node.Outvoted(); {
	case isOwnState:
		c.setOutvoted(node.Outvoted{})
	case outvoted.Index == 0 || outvoted.ByResults:
		c.setOutvoted(node.Outvoted{Index: index})
	}
}

// restoreOutvoted keeps the member out of service if its state differed from the majority's state
// before the restart. The operator may have removed the cause, so the member requests a new
// comparison. restoreOutvoted also records the last log index for checkReplay.
func (c *comparisons) restoreOutvoted() {
	c.replayEnd = c.Node.Status().LastIndex
	if outvoted := c.Node.Outvoted(); outvoted.Index != 0 {
		c.publishOutvoted()
		c.requestHashes(outvoted.Index)
	}
}

// clearUnverifiableOutvoted lets an outvoted member serve again if the member would wait for ever
// for a comparison of states. There are two cases. The group's only voter has no other voter to
// compare with. And a member that release 0.6 outvoted for its results may be unable to hash its
// state.
func (c *comparisons) clearUnverifiableOutvoted() {
	members := c.Node.Configuration()
	isOnlyVoter := members.VoterCount() == 1 && members.IsVoter(c.Config.ID)
	if isOnlyVoter || c.Node.Outvoted().ByResults && c.Machine != nil && !c.canHash() {
		c.setOutvoted(node.Outvoted{})
	}
}

func (c *comparisons) setOutvoted(outvoted node.Outvoted) {
	if outvoted != c.Node.Outvoted() && !c.IsStopped() {
		c.Step(new(outvoted))
		c.publishOutvoted()
	}
}

// publishOutvoted copies Node.Outvoted to Member.IsOutvoted, where other packages read it. It also
// logs the change and updates the DIVERGED problem.
func (c *comparisons) publishOutvoted() {
	c.IsOutvoted.Store(c.Node.Outvoted().Index != 0)
	if c.IsOutvoted.Load() {
		c.Logger.Error("a majority of the voters has another state: this member stops serving",
			"detail", c.describeOutvoted())
	} else {
		c.Logger.Info("no longer outvoted: this member serves again")
	}
	c.report()
}

func (c *comparisons) describeOutvoted() string {
	const format = "a majority of the voters has %s than this member, which therefore serves no " +
		"reads and does not lead; %s"
	switch outvoted := c.Node.Outvoted(); {
	case outvoted.ByResults:
		return fmt.Sprintf(format, "other results", fmt.Sprintf("they differ in the commands up "+
			"to %d, and no hash shows that the states are equal", outvoted.Index))
	case len(c.differences) > 0:
		return fmt.Sprintf(format, "another state", c.differences[0].difference())
	default:
		return fmt.Sprintf(format, "another state", fmt.Sprintf("that was found at index %d, and "+
			"no majority has confirmed this member's state since", outvoted.Index))
	}
}
