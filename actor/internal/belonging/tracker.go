package belonging

import (
	"example.com/raftactor/actor/internal/applyqueue"
	"example.com/raftactor/actor/internal/catchup"
	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/actor/internal/divergence"
	"example.com/raftactor/actor/internal/peers"
	"example.com/raftactor/actor/internal/subscribe"
	"example.com/raftactor/internal/platform/ticker"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A Tracker tracks whether the local member belongs to its group, and reports problems while the
// member does not.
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
	ApplyQueue *applyqueue.Queue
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
		Member: m, hub: s.Hub, applyQueue: s.ApplyQueue, divergence: s.Divergence,
		removalDetector: &t.removal,
	}
	return t
}

// Start records whether the stored configuration lists this member, so that a later removal can be
// detected.
func (t *Tracker) Start() { t.removal.updateMembership(0) }

// Stop stops waiting for the statuses of peers.
func (t *Tracker) Stop() { t.removal.stop() }

// OnEnvelope records the sender's address. Call it before passing the envelope's messages to
// OnMessage and to the node.
func (t *Tracker) OnEnvelope(e *node.PeerEnvelope) { t.incarnation.senderAddress = e.FromAddress }

// OnMessage notices when a peer that was reported as part of a different group now uses this
// group's ID, and ends that conflict. Call it before the node handles m.
func (t *Tracker) OnMessage(m node.Message) { t.faults.onMessage(m, t.incarnation.senderAddress) }

// OnOtherGroup reports a peer that belongs to a different group with the same name.
func (t *Tracker) OnOtherGroup(m OtherGroupHeard) { t.faults.reportOtherGroup(m) }

// OnPeerStatus checks whether a peer's status shows that the group has removed this member. groupID
// is this member's own Status.GroupId.
func (t *Tracker) OnPeerStatus(m *PeerStatus, groupID uint64) {
	t.removal.onStatus(m.Status, groupID)
}

// OnAction handles the node's actions that affect whether the member belongs to its group.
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

// Tick asks peers whether this member was removed, expires old conflicts, and reports the members
// that the bootstrap still waits for. elapsed counts ticks of Member.ActiveClock.
func (t *Tracker) Tick(elapsed int64) {
	t.removal.probeRemoval(elapsed)
	t.removal.warnIfStillRunning()
	t.faults.tick()
	t.founding.tick()
}

// TicksUntilDue returns the number of ticks after which the raft actor must wake up and call Tick.
func (t *Tracker) TicksUntilDue() int64 { return t.faults.ticksUntilDue() }

// EndTurn updates the problems and [Tracker.Exclusion] from the node's status. The raft actor calls
// it after each batch of messages.
func (t *Tracker) EndTurn(status *node.Status) {
	t.incarnation.update(t.IsRemoved())
	t.exclusion.update(status)
}

// DelaysFounding reports whether a member that is about to bootstrap a group must not campaign yet,
// because it is still finding out whether the group already exists.
func (t *Tracker) DelaysFounding() bool { return t.founding.isDelayed() }

// DescribeMissingFounders returns an error text that lists the initial members that the bootstrap
// still waits for, or "" if no member is missing.
func (t *Tracker) DescribeMissingFounders() string { return t.founding.waitReason() }

// IsRemoved reports whether the group has removed this member.
func (t *Tracker) IsRemoved() bool { return t.removal.isRemoved }

// Exclusion returns the problem that forbids the member to serve its state, or nil. The problem's
// kind is SUPERSEDED, REMOVED, GROUP_CONFLICT or DIVERGED.
func (t *Tracker) Exclusion() *raftpb.Problem { return t.exclusion.exclusion }
