package raft

import (
	"fmt"
	"strings"
	"time"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/internal/observe/stats"
	"example.com/raftactor/node"
)

// A notifier reports changes of the node's state to the application, as events and log records.
type notifier struct {
	*core.Member

	// leader is the latest LeaderChanged event that was published.
	leader event.LeaderChanged
	// logged is the configuration that the log records have shown so far. logMembers compares each
	// newly committed configuration with it.
	logged node.Configuration
	// startIndex is the Raft log's last index when the member started. Configurations up to this
	// index are not logged again.
	startIndex node.Index
	// isStallExcused is true while the disk is stalled by a backlog of writes. A backlog is
	// expected under load, so the stall has been logged only at level Info.
	isStallExcused bool
}

// hungWriteFactor is the number of stall timeouts after which a single write counts as hung, even
// if the store has a backlog.
const hungWriteFactor = 3

// publishNoLeader publishes a LeaderChanged event without a leader when the member stops or fails.
// An application that runs a task only on the leader needs this event to end the task.
func (n *notifier) publishNoLeader() {
	if n.leader.Leader == node.None {
		return
	}
	n.leader.Leader = node.None
	now := n.leader
	n.Events.PostForced(&now)
}

func (n *notifier) diskStalled(a *node.DiskStalled) {
	waiting := time.Duration(a.Ticks) * n.Config.TickInterval
	store, log := n.StorageHooks.Shared, n.Logger.Warn
	n.isStallExcused = store != nil && !a.SteppedDown && store.HasBacklog(waiting)
	if n.isStallExcused {
		log = n.Logger.Info // normal while the members of a new process catch up
	}
	log("disk stalled", "waiting", waiting.String(), "stepped-down", a.SteppedDown)
	n.Publish(&event.DiskStalled{
		Group: n.Config.Group, Member: n.Config.ID, Duration: waiting,
		SteppedDown: a.SteppedDown,
	})
}

// tick logs the warning that diskStalled has withheld because of a backlog, once a single write has
// taken so long that the backlog cannot be the cause.
func (n *notifier) tick() {
	if !n.isStallExcused {
		return
	}
	if age := n.StorageHooks.Shared.WriteAge(); age/hungWriteFactor >= n.Config.DiskStallTimeout {
		n.isStallExcused = false
		n.Logger.Warn("disk stalled", "waiting", age.Round(n.Config.TickInterval).String(),
			"stepped-down", false)
	}
}

func (n *notifier) diskRecovered(a *node.DiskRecovered) {
	n.isStallExcused = false
	after := time.Duration(a.Ticks) * n.Config.TickInterval
	n.Logger.Info("disk recovered", "after", after.String())
	n.Publish(&event.DiskRecovered{Group: n.Config.Group, Member: n.Config.ID, Duration: after})
}

// memberList formats the members for log records: "1 (db1:7001), 2 (db2:7001, learner)".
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
func (n *notifier) started() {
	n.logged, n.startIndex = n.Node.Configuration(), n.Node.Status().LastIndex
	log := n.Logger.Info
	if n.logged.Group == 0 { // a new group also logs "group bootstrapped" later
		log = n.InfoUnlessAlone
	}
	log("member started", "term", uint64(n.Node.Term()), "last-index", uint64(n.startIndex),
		"members", memberList(n.logged))
}

// leaderChanged logs and publishes that the member has a new leader, or has lost its leader.
func (n *notifier) leaderChanged(a *node.LeaderChanged) {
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

// logMembers logs a newly committed configuration if it bootstraps the group or changes the
// members.
func (n *notifier) logMembers(a *node.MembershipChanged) {
	if members := memberList(a.Configuration); a.Committed && a.Index > n.startIndex {
		switch {
		case !n.IsIn(a.Configuration) && !n.IsIn(n.logged):
			// The change happened before this member joined the group.
		case n.logged.Group == 0 && a.Configuration.Group != 0 && n.hasVotedIn(n.logged):
			n.Logger.Info("group bootstrapped", "members", members)
		case members != memberList(n.logged):
			n.Logger.Info("members changed", "members", members, "index", uint64(a.Index))
		}
		n.logged = a.Configuration
	}
}

// hasVotedIn reports whether this member took part in the group's first election. Being listed in c
// is no proof: an initial member may have lost its store, and rejoined the existing group. So c
// must also list the member's current incarnation (the generation of its storage).
func (n *notifier) hasVotedIn(c node.Configuration) bool {
	m, _ := c.Member(n.Config.ID)
	return m.Incarnation == n.Node.Status().Incarnation
}

// publishMembers publishes a MembershipChanged event.
func (n *notifier) publishMembers(a *node.MembershipChanged) {
	n.Publish(&event.MembershipChanged{
		Group: n.Config.Group, Member: n.Config.ID,
		Configuration: a.Configuration, Index: a.Index, Committed: a.Committed,
	})
}
