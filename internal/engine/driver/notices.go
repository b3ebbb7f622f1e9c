package driver

import (
	"fmt"
	"strings"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/internal/engine/config"
	"example.com/raftactor/internal/engine/stats"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/node"
)

// notices reports changes of the node to the application.
type notices struct {
	*core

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
	n.events.PostForced(&now)
}

func (n *notices) diskStalled(a *node.DiskStalled) {
	waiting := time.Duration(a.Ticks) * n.cfg.TickInterval
	n.logger.Warn("disk stalled", "waiting", waiting.String(), "stepped-down", a.SteppedDown)
	n.publish(&event.DiskStalled{
		Group: n.cfg.Group, Member: n.cfg.ID, Duration: waiting,
		SteppedDown: a.SteppedDown,
	})
}

func (n *notices) diskRecovered(a *node.DiskRecovered) {
	after := time.Duration(a.Ticks) * n.cfg.TickInterval
	n.logger.Info("disk recovered", "after", after.String())
	n.publish(&event.DiskRecovered{Group: n.cfg.Group, Member: n.cfg.ID, Duration: after})
}

// newPublisher returns the queue for events. Their handlers run on the publishing goroutine.
func newPublisher(cfg config.Config, system *actor.ActorSystem, counters *stats.Member,
	logger *async.Logger,
) *async.Queue[any] {
	return &async.Queue[any]{
		Deliver: func(event any) { system.EventStream.Publish(event) },
		OnPanic: func(event, reason any) {
			logger.Error("a handler of an event panics", "event", fmt.Sprintf("%T", event), "panic",
				fmt.Sprint(reason))
		},
		Dropped: func(count int) any {
			return &event.EventsDropped{Group: cfg.Group, Member: cfg.ID, Count: count}
		},
		OnDrop: counters.RecordDroppedNotice, Go: queueGo(cfg, system, "events"),
	}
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
	n.logged, n.startIndex = n.node.Configuration(), n.node.Status().LastIndex
	log := n.logger.Info
	if n.logged.Group == 0 { // the record of the founding follows
		log = n.infoUnlessAlone
	}
	log("member started", "term", uint64(n.node.Term()), "last-index", uint64(n.startIndex),
		"members", memberList(n.logged))
}

// leaderChanged reports a new leader, or the loss of one.
func (n *notices) leaderChanged(a *node.LeaderChanged) {
	if a.Leader == node.None {
		n.infoUnlessAlone(stats.LeaderLost, "term", uint64(a.Term))
	} else {
		n.infoUnlessAlone(stats.LeaderChanged, "leader", uint64(a.Leader), "term", uint64(a.Term))
	}
	n.leader = event.LeaderChanged{
		Group: n.cfg.Group, Member: n.cfg.ID, Leader: a.Leader,
		Term: a.Term,
	}
	now := n.leader
	n.publish(&now)
}

// logMembers logs a committed configuration, if it is news.
func (n *notices) logMembers(a *node.MembershipChanged) {
	if members := memberList(a.Configuration); a.Committed && a.Index > n.startIndex {
		switch {
		case !n.isIn(a.Configuration) && !n.isIn(n.logged): // from before this member has joined
		case n.logged.Group == 0 && a.Configuration.Group != 0 && n.hasVotedIn(n.logged):
			n.logger.Info("group bootstrapped", "members", members)
		case members != memberList(n.logged):
			n.logger.Info("members changed", "members", members, "index", uint64(a.Index))
		}
		n.logged = a.Configuration
	}
}

// hasVotedIn reports whether the founders of a configuration have elected their leader with this
// storage. An empty founder that joins an existing group has only written the founding entry.
func (n *notices) hasVotedIn(c node.Configuration) bool {
	m, _ := c.Member(n.cfg.ID)
	return m.Incarnation == n.node.Status().Incarnation
}

// publishMembers publishes a configuration.
func (n *notices) publishMembers(a *node.MembershipChanged) {
	n.publish(&event.MembershipChanged{
		Group: n.cfg.Group, Member: n.cfg.ID,
		Configuration: a.Configuration, Index: a.Index, Committed: a.Committed,
	})
}
