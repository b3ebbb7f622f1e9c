package membership

import (
	"example.com/raftactor/internal/engine/divergence"
	"example.com/raftactor/internal/engine/shared/applyfeed"
	"example.com/raftactor/internal/engine/shared/catchup"
	"example.com/raftactor/internal/engine/shared/core"
	"example.com/raftactor/internal/engine/shared/peers"
	"example.com/raftactor/internal/engine/subscribe"
	"example.com/raftactor/internal/engine/ticker"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A Tracker follows whether its member belongs to the group, and reports the problems if not.
type Tracker struct {
	member      *core.Member
	founding    founding
	incarnation incarnationCheck
	removal     removalDetector
	faults      peerFaults
	exclusion   exclusionTracker
}

// Services are the parts of a raft actor that a Tracker uses.
type Services struct {
	Ticks      *ticker.Counter
	Addresses  *peers.AddressBook
	CatchUp    *catchup.Tracker
	Feed       *applyfeed.Feed
	Hub        *subscribe.Hub
	Divergence *divergence.Detector
}

// New returns the tracker of a member.
func New(m *core.Member, s Services) *Tracker {
	t := &Tracker{
		member:      m,
		founding:    founding{Member: m},
		incarnation: incarnationCheck{Member: m},
		faults:      peerFaults{Member: m},
	}
	t.removal = removalDetector{
		Member: m, addresses: s.Addresses, ticks: s.Ticks, catchUp: s.CatchUp,
	}
	t.exclusion = exclusionTracker{
		Member: m, hub: s.Hub, feed: s.Feed, divergence: s.Divergence, removalDetector: &t.removal,
	}
	return t
}

// Start looks for the member in its stored configuration.
func (t *Tracker) Start() { t.removal.updateMembership(0) }

// Stop stops waiting for the statuses of peers.
func (t *Tracker) Stop() { t.removal.stop() }

// OnEnvelope records the address of the peer whose messages the node gets next.
func (t *Tracker) OnEnvelope(e *node.PeerEnvelope) { t.incarnation.senderAddress = e.FromAddress }

// OnMessage inspects a message of the current envelope before the node gets it.
func (t *Tracker) OnMessage(m node.Message) { t.faults.onMessage(m, t.incarnation.senderAddress) }

// OnOtherGroup reports a peer that belongs to a different group with the same name.
func (t *Tracker) OnOtherGroup(m OtherGroupHeard) { t.faults.reportOtherGroup(m) }

// OnPeerStatus checks whether a peer's status shows that the group has removed this member.
// groupID is the ID in this member's own status.
func (t *Tracker) OnPeerStatus(m *PeerStatus, groupID uint64) {
	t.removal.onStatus(m.Status, groupID)
}

// OnAction handles an action by which the node reports on the member's place in its group.
func (t *Tracker) OnAction(a node.Action) {
	switch a := a.(type) {
	case *node.MembershipChanged:
		t.removal.onMembershipChanged(a)
	case *node.LeaderChanged:
		if a.Leader != node.None {
			t.member.Problems.Resolve(raftpb.Problem_TRANSPORT)
		}
		t.incarnation.update(t.IsRemoved())
	case *node.ProtocolViolation:
		t.faults.reportFault(a)
	case *node.StorageOutdated:
		t.incarnation.storageOutdated(a)
	case *node.IncarnationMismatch:
		t.incarnation.incarnationMismatch(a)
	}
}

// Tick asks peers about a removal, ends old conflicts, and reports missing founders. elapsed counts
// ticks of the member's ActiveClock.
func (t *Tracker) Tick(elapsed int64) {
	t.removal.probeRemoval(elapsed)
	t.faults.tick()
	t.founding.tick()
}

// TicksUntilDue returns the number of ticks after which the tracker needs a turn.
func (t *Tracker) TicksUntilDue() int64 { return t.faults.ticksUntilDue() }

// EndTurn updates the problems and the exclusion from the node's status.
func (t *Tracker) EndTurn(status *node.Status) {
	t.incarnation.update(t.IsRemoved())
	t.exclusion.update(status)
}

// DelaysFounding reports whether an empty founder still listens for an existing group, and must
// not campaign yet.
func (t *Tracker) DelaysFounding() bool { return t.founding.isDelayed() }

// DescribeMissingFounders returns a text that names the founders for which requests wait, or "".
func (t *Tracker) DescribeMissingFounders() string { return t.founding.waitReason() }

// IsRemoved reports whether the group has removed this member.
func (t *Tracker) IsRemoved() bool { return t.removal.reported }

// Exclusion returns the problem because of which the member must not serve its state, or nil. Its
// kind is SUPERSEDED, REMOVED, GROUP_CONFLICT or DIVERGED.
func (t *Tracker) Exclusion() *raftpb.Problem { return t.exclusion.exclusion }
