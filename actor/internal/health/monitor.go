package health

import (
	"example.com/raftactor/actor/internal/applyqueue"
	"example.com/raftactor/actor/internal/catchup"
	"example.com/raftactor/actor/internal/commandtime"
	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/actor/internal/divergence"
	"example.com/raftactor/actor/internal/peers"
	"example.com/raftactor/actor/internal/snapshots"
	"example.com/raftactor/actor/internal/subscribe"
	"example.com/raftactor/internal/platform/ticker"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A Monitor publishes the status of its member, and decides whether the member is fit to lead.
type Monitor struct {
	fitness   fitness
	published publishedStatus
	reporter  statusReporter
}

// Sources are the parts of a raft actor that contribute to its status.
type Sources struct {
	Ticks            *ticker.Counter
	Addresses        *peers.AddressBook
	Syncs            *peers.Syncs
	TransportReports *peers.TransportReports
	CatchUp          *catchup.Tracker
	Time             *commandtime.Clock
	ApplyQueue       *applyqueue.Queue
	Hub              *subscribe.Hub
	Divergence       *divergence.Detector
	Snapshots        *snapshots.Manager
	// Pending counts the requests without a reply. It must be safe for concurrent use.
	Pending func() (requests, bytes int64)
}

// New returns the monitor of a member.
func New(member *core.Member, s Sources) *Monitor {
	m := new(Monitor)
	m.fitness = fitness{
		Member: member, catchUp: s.CatchUp, syncs: s.Syncs, applyQueue: s.ApplyQueue,
		addresses: s.Addresses, ticks: s.Ticks,
		probation: probation{electionTicks: member.ElectionTicks()},
	}
	m.published = publishedStatus{
		Member: member, addresses: s.Addresses, applyQueue: s.ApplyQueue, ticks: s.Ticks,
		snapshots: s.Snapshots, fitness: &m.fitness,
	}
	m.reporter = statusReporter{
		Member: member, publishedStatus: &m.published, pending: s.Pending, hub: s.Hub,
		transportReports: s.TransportReports, catchUp: s.CatchUp, time: s.Time,
		divergence: s.Divergence, applyQueue: s.ApplyQueue,
	}
	return m
}

// Publish copies the node's status to where other goroutines can read it.
func (m *Monitor) Publish() { m.published.update() }

// NodeStatus returns the node's status as of the last Publish. The caller must not change it.
func (m *Monitor) NodeStatus() *node.Status { return &m.published.nodeStatus }

// UpdateFitness decides whether the member is fit to lead, and informs the node. applied is the
// state machine's applied index. UpdateFitness reports whether the caller now has messages to send
// or a sync to start.
func (m *Monitor) UpdateFitness(applied node.Index) (hasActions bool) {
	return m.fitness.update(&m.published.nodeStatus, applied)
}

// IsFit reports whether the member is fit to lead, and is not on probation (the backoff period
// after a fault).
func (m *Monitor) IsFit() bool {
	return m.fitness.unfitCause() == "" && !m.fitness.probation.isActive()
}

// IsStalled reports whether the member is so unfit that it should not stay the leader.
func (m *Monitor) IsStalled() bool { return m.fitness.reported.Condition == node.ConditionStalled }

// TicksUntilDue returns the number of ticks after which the raft actor must wake up and call
// UpdateFitness.
func (m *Monitor) TicksUntilDue() int64 { return m.fitness.ticksUntilDue() }

// Stop returns the last published status, or nil if Stop was called before. After Stop,
// [Monitor.Status] returns nil.
func (m *Monitor) Stop() *raftpb.Status {
	last := m.published.ownStatus()
	m.published.mu.Lock()
	defer m.published.mu.Unlock()
	m.published.hasEnded = true
	return last
}

// Status returns the member's status with all its problems, or nil after Stop. It is safe for
// concurrent use, and works even while the raft actor hangs.
func (m *Monitor) Status() *raftpb.Status { return m.reporter.status() }

// AddDetails adds the fields that GetStatus.Details asks for. It is safe for concurrent use.
func (m *Monitor) AddDetails(s *raftpb.Status) { m.reporter.addDetails(s) }

// A Group identifies the group to which a member belongs. An ID is zero while it is unknown.
type Group struct {
	// ID is the group ID in the node's status.
	ID node.GroupID
	// LoggedID is the group ID in the newest configuration, which may not be committed.
	LoggedID node.GroupID
	// PublicID is the hash of ID that clients see as Status.GroupId.
	PublicID uint64
	// IsLogEmpty is true if the log contains at most the bootstrap entry, at index 1.
	IsLogEmpty bool
	// HasBegunEmpty is true if the log proves that the group was bootstrapped with an empty state,
	// and not restored, recovered or imported.
	HasBegunEmpty bool
}

// Group returns the member's group as of the last Publish. It is safe for concurrent use.
func (m *Monitor) Group() Group {
	p := &m.published
	p.mu.Lock()
	defer p.mu.Unlock()
	return Group{
		ID: p.nodeStatus.Group, LoggedID: p.nodeStatus.Configuration.Group, PublicID: p.groupHash,
		IsLogEmpty: p.nodeStatus.LastIndex <= 1, HasBegunEmpty: p.hasBegunEmpty,
	}
}
