package raft

import (
	"fmt"
	"strings"
	"time"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/internal/engine/shared/core"
	"example.com/raftactor/internal/engine/stats"
	"example.com/raftactor/node"
)

// notices reports changes of the node to the application.
type notices struct {
	*core.Member

	// leader is the last published LeaderChanged.
	leader event.LeaderChanged
	// logged is the last configuration in the log records, and startIndex the log's last index at
	// the start. Older configurations are not logged again.
	logged     node.Configuration
	startIndex node.Index
}

// publishNoLeader publishes that the member no longer knows a leader. An application may run
// something on the leader only.
func (n *notices) publishNoLeader() {
	if n.leader.Leader == node.None {
		return
	}
	n.leader.Leader = node.None
	now := n.leader
	n.Events.PostForced(&now)
}

func (n *notices) diskStalled(a *node.DiskStalled) {
	waiting := time.Duration(a.Ticks) * n.Config.TickInterval
	n.Logger.Warn("disk stalled", "waiting", waiting.String(), "stepped-down", a.SteppedDown)
	n.Publish(&event.DiskStalled{
		Group: n.Config.Group, Member: n.Config.ID, Duration: waiting,
		SteppedDown: a.SteppedDown,
	})
}

func (n *notices) diskRecovered(a *node.DiskRecovered) {
	after := time.Duration(a.Ticks) * n.Config.TickInterval
	n.Logger.Info("disk recovered", "after", after.String())
	n.Publish(&event.DiskRecovered{Group: n.Config.Group, Member: n.Config.ID, Duration: after})
}

// memberList returns the members for log records: "1 (db1:7001), 2 (db2:7001, learner)".
func memberList(c node.Configuration) string {
	var b strings.Builder
	for i, m := range c.Members {
		if i > 0 {
			b.WriteString(", ")
		}
		details := m.Address
		if m.Suffrage == node.Learner {
			details = strings.TrimPrefix(details+", learner", ", ")
		}
		fmt.Fprintf(&b, "%d", m.ID)
		if details != "" {
			fmt.Fprintf(&b, " (%s)", details)
		}
	}
	return b.String()
}

// started logs the start of the member.
func (n *notices) started() {
	n.logged, n.startIndex = n.Node.Configuration(), n.Node.Status().LastIndex
	log := n.Logger.Info
	if n.logged.Group == 0 { // the record of the founding follows
		log = n.InfoUnlessAlone
	}
	log("member started", "term", uint64(n.Node.Term()), "last-index", uint64(n.startIndex),
		"members", memberList(n.logged))
}

// leaderChanged reports a new leader, or the loss of one.
func (n *notices) leaderChanged(a *node.LeaderChanged) {
	if a.Leader == node.None {
		n.InfoUnlessAlone(stats.LeaderLost, "term", uint64(a.Term))
	} else {
		n.Stats.Count(stats.LeaderChanges)
		n.InfoUnlessAlone(stats.LeaderChanged, "leader", uint64(a.Leader), "term", uint64(a.Term))
	}
	n.leader = event.LeaderChanged{
		Group: n.Config.Group, Member: n.Config.ID, Leader: a.Leader,
		Term: a.Term,
	}
	now := n.leader
	n.Publish(&now)
}

// logMembers logs a committed configuration, if it is news.
func (n *notices) logMembers(a *node.MembershipChanged) {
	if members := memberList(a.Configuration); a.Committed && a.Index > n.startIndex {
		switch {
		case !n.IsIn(a.Configuration) && !n.IsIn(n.logged): // from before this member has joined
		case n.logged.Group == 0 && a.Configuration.Group != 0 && n.hasVotedIn(n.logged):
			n.Logger.Info("group bootstrapped", "members", members)
		case members != memberList(n.logged):
			n.Logger.Info("members changed", "members", members, "index", uint64(a.Index))
		}
		n.logged = a.Configuration
	}
}

// hasVotedIn reports whether the founders of a configuration have elected their leader with this
// storage. An empty founder that joins an existing group has only written the founding entry.
func (n *notices) hasVotedIn(c node.Configuration) bool {
	m, _ := c.Member(n.Config.ID)
	return m.Incarnation == n.Node.Status().Incarnation
}

// publishMembers publishes a configuration.
func (n *notices) publishMembers(a *node.MembershipChanged) {
	n.Publish(&event.MembershipChanged{
		Group: n.Config.Group, Member: n.Config.ID,
		Configuration: a.Configuration, Index: a.Index, Committed: a.Committed,
	})
}
