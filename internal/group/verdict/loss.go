package verdict

import (
	"fmt"
	"strings"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/raftpb"
)

// FaultOf returns the fault of member m, which is listed in g.Best.
func (g *Group) FaultOf(m *raft.MemberInfo) raftstatus.Fault {
	return raftstatus.FaultOf(g.Best, m, g.Answers[m.Id])
}

// remedies lists the advice for each fault that can cost a group its majority. Each text is a
// format string with a verb for the members' IDs.
var remedies = []struct {
	fault  raftstatus.Fault
	advice string
}{
	{raftstatus.DiskStalled, "Repair the hanging disk of member %s."},
	{raftstatus.DiskFull, makeRoom},
	{raftstatus.ActorStalled, "Give the stalled process of member %s more CPU, or restart it."},
	{raftstatus.NeedsSnapshot, "Wait until member %s has received the leader's snapshot."},
	{raftstatus.LogBehind, "Wait until member %s has caught up, and check its link and its disk."},
	{raftstatus.Absent, "Bring back member %s, or repair the network."},
}

const makeRoom = "Make space on the full disk of member %s: enlarge the volume, or delete files " +
	"of other programs."

// remedy returns the advice for a group that lacks a majority. It follows from what the members
// report. Recovery discards data, so it needs proof: silent members may be a working majority
// beyond a broken network. skippable is a failure whose command the operator may skip, or nil.
func (g *Group) remedy(tally raftstatus.Tally) (_ string, skippable *raftpb.Failure) {
	gone, ids := 0, map[raftstatus.Fault][]string{}
	for _, m := range raftstatus.Voters(g.Best) {
		if raftstatus.HasLostStorage(m, g.Answers[m.Id]) {
			gone++
		}
		if fault := g.FaultOf(m); !g.HasFailed(m.Id) {
			ids[fault] = append(ids[fault], fmt.Sprint(m.Id))
		}
	}
	if g.Leader == nil && gone > tally.Voters-tally.Needed() {
		return "Too many have lost their data. Give them their directories back, or see " +
			"raftctl recover.", nil
	}
	var advice []string
	if len(g.failures()) > 0 {
		var text string
		text, skippable = g.explainFailures()
		advice = append(advice, text)
	}
	conjunction := " or "
	if tally.Needed()-tally.Storing > 1 { // one repair would not be enough
		conjunction = " and "
	}
	for _, r := range remedies {
		if len(ids[r.fault]) > 0 {
			advice = append(advice, fmt.Sprintf(r.advice, strings.Join(ids[r.fault], conjunction)))
		}
	}
	return strings.Join(advice, " "), skippable
}

// unconfirmed returns the voters that the leader considers to be working, although they have not
// answered this process. Either this process cannot reach them, or the leader has yet to notice
// their loss.
func (g *Group) unconfirmed() (ids []string) {
	for _, m := range raftstatus.Voters(g.Leader) {
		if g.Answers[m.Id] == nil && g.FaultOf(m).Stores() {
			ids = append(ids, fmt.Sprint(m.Id))
		}
	}
	return ids
}

// describeLinks names a voter whose links would hinder an election, or returns "".
func (g *Group) describeLinks() string {
	var leastConnected *raft.MemberInfo
	for _, m := range raftstatus.Voters(g.Leader) {
		if m.Distant {
			return fmt.Sprintf("The round trip from the leader to member %d is too long for an "+
				"election: repair the network, or raise ElectionTimeout.", m.Id)
		}
		if m.DisconnectedVoters > leastConnected.GetDisconnectedVoters() {
			leastConnected = m
		}
	}
	if leastConnected == nil {
		return ""
	}
	return fmt.Sprintf("Member %d has no connection to another voter: repair the network between "+
		"the followers.", leastConnected.Id)
}

// MayBeOutdated reports whether the verdict that the group works relies on voters that the leader
// considers reachable, but that have not answered this process. A later status of the leader
// settles the question.
func (g *Group) MayBeOutdated() bool { return len(g.unconfirmed()) > 0 && g.Verdict().Works }

// IsElecting reports whether the group lacks only a leader, and has the voters to elect one.
func (g *Group) IsElecting() bool { return g.Verdict().isElecting }

// followed returns the ID of the leader that the members follow in the highest term. It returns 0
// if there is none, or if that leader has failed.
func (g *Group) followed() uint64 {
	newest := g.Own
	for _, s := range g.Answers {
		if s.Leader != 0 && (newest.Leader == 0 || s.Term > newest.Term) {
			newest = s
		}
	}
	if g.HasFailed(newest.Leader) {
		return 0
	}
	return newest.Leader
}
