package belonging

import (
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/actor/internal/catchup"
	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/actor/internal/peers"
	"example.com/raftactor/internal/contract/actorname"
	"example.com/raftactor/internal/contract/keeper"
	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/internal/platform/delivery"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/internal/platform/ticker"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A removalDetector detects that the group has removed this member. A running member finds the
// removal in its log. A member that was down never receives that entry, because the leader no
// longer replicates to it. A member without a leader therefore asks its peers for their status, and
// trusts the member list in the leader's status.
type removalDetector struct {
	*core.Member
	addresses *peers.AddressBook
	ticks     *ticker.Counter
	catchUp   *catchup.Tracker

	// isMember is true from the time when a configuration lists this member until the member's
	// removal is reported.
	isMember bool
	// wasIncarnationListed is true if a configuration has listed this member's incarnation (its
	// storage's generation). The member ID alone could refer to a former member.
	wasIncarnationListed bool
	// isRemoved is true if event.Removed has been published, and the member was not added again.
	isRemoved bool
	// warningDue is the tick at which the removal is logged as a warning if the member is still
	// running, or zero.
	warningDue int64
	// hasJoined is true if the group had added this member before the removal, even if no entry has
	// reached the member's log.
	hasJoined bool
	// leaderless counts the ticks without a leader since the last request for a status.
	leaderless int64
	// probes counts the rounds of status requests since the member last had a leader.
	probes int
	// sender is the PID that receives the status replies, and cancel unregisters that PID. Both are
	// nil before the first request.
	sender *actor.PID
	cancel func()
	// A leader's status may omit this member although the removal is not committed yet. term and
	// lastIndex then record the leader's term and last log index. The removal is certain once the
	// leader has committed lastIndex in the same term.
	term      node.Term
	lastIndex node.Index
}

const removalAdvice = "the group has removed this member: stop it, or add it again"

// removalDelayMax is the time within which a removed member usually stops. Only after this time is
// the removal logged as a warning, because the deletion of a group also begins with removals, and a
// member cannot distinguish those from an operator's removal.
const removalDelayMax = 30 * time.Second

// A PeerStatus delivers a peer's reply to GetStatus to the raft actor, which passes it to
// [Tracker.OnPeerStatus].
type PeerStatus struct{ *raftpb.Status }

// IgnoreDeadLetterLogging keeps Proto.Actor from logging the message if the raft actor has stopped.
func (*PeerStatus) IgnoreDeadLetterLogging() {}

func (d *removalDetector) onMembershipChanged(a *node.MembershipChanged) {
	if _, ok := a.Configuration.Member(d.Config.ID); a.Committed && !ok {
		d.updateMembership(a.Index)
	} else {
		d.updateMembership(0)
	}
}

// updateMembership checks whether the newest configuration lists this member, and reports a
// removal. committed is the index of a newly committed configuration without the member, or zero.
//
// Member IDs can be reused. A new member 3 may replay the removal of a former member 3, and must
// not take that removal for its own. Either of two facts shows that a removal means this member: an
// earlier configuration listed this member's incarnation, or the removal was committed after this
// member began to catch up.
func (d *removalDetector) updateMembership(committed node.Index) {
	m, ok := d.Node.Configuration().Member(d.Config.ID)
	known := d.catchUp.Target()
	switch {
	case d.IsIn(d.Node.Configuration()):
		d.isMember, d.isRemoved, d.warningDue = true, false, 0
		d.wasIncarnationListed = d.wasIncarnationListed || m.Incarnation != 0
		d.Problems.Resolve(raftpb.Problem_REMOVED)
	case !ok && committed != 0 && d.isMember &&
		(d.wasIncarnationListed || known != 0 && known < committed):
		d.reportRemoval(d.Node.Leader())
	}
}

// reportRemoval reports once that the group has removed this member.
func (d *removalDetector) reportRemoval(by node.ID) {
	d.isMember = false
	if d.isRemoved {
		return
	}
	d.isRemoved = true
	detail := removalAdvice
	isEmptyFounder := d.Node.Status().LastIndex <= 1 && !d.hasJoined
	if isEmptyFounder {
		detail = "the group exists without this member, and its founders cannot change: to add " +
			"the member, start it with Options.Join, or without Config.Members"
	}
	switch {
	case persystem.IsManaged(d.System, d.Config.Group), d.Keeper != nil && d.Keeper.IsLeaving():
		d.Logger.Info("the group has removed this member", "by", uint64(by))
	case isEmptyFounder && d.Keeper != nil && d.Keeper.MayJoin():
		// The member will join automatically. This case is normal after a restore from a backup.
		d.Logger.Debug("removed: "+detail, "by", uint64(by))
	case !isEmptyFounder && d.Keeper != nil: // the group may be being deleted
		d.Logger.Info("the group has removed this member", "by", uint64(by))
		d.warningDue = d.Clock + d.Ticks(removalDelayMax)
	default:
		d.Logger.Warn("removed: "+detail, "by", uint64(by))
	}
	d.Problems.Report(raftpb.Problem_REMOVED, 0, "%s", detail)
	d.Publish(&event.Removed{Group: d.Config.Group, Member: d.Config.ID})
}

// warnIfStillRunning logs a warning if the member still runs removalDelayMax after its removal.
func (d *removalDetector) warnIfStillRunning() {
	if d.warningDue != 0 && d.Clock >= d.warningDue {
		d.warningDue = 0
		d.Logger.Warn("removed: " + removalAdvice)
	}
}

// probeRemoval lets a member without a leader find out whether it was removed. It requests the
// status from one random peer, and from the addresses in Config.Contacts and Config.Members. The
// first round starts after two election timeouts, the second after four more, and each later round
// after eight more.
func (d *removalDetector) probeRemoval(elapsed int64) {
	if d.leaderless += elapsed; d.Node.Leader() != node.None || d.isRemoved {
		d.leaderless, d.probes = 0, 0
	}
	timeouts := 2 << min(d.probes, 2)
	if d.leaderless < int64(timeouts*d.Config.Ticks(d.Config.ElectionTimeout)) || d.IsStopped() ||
		!d.ticks.AllowProbe() {
		return
	}
	d.leaderless, d.probes = 0, d.probes+1
	var others []*actor.PID
	for _, m := range d.Node.Configuration().Members {
		if m.ID != d.Config.ID && !slices.Contains(d.addresses.Unreachable(), m.ID) {
			if pid := d.addresses.PIDAt(m.ID, d.addresses.AddressOf(m.ID)); pid != nil {
				others = append(others, pid)
			}
		}
	}
	if len(others) > 0 {
		d.requestStatus(others[d.Random.IntN(len(others))])
	}
	if d.TransportHooks.Addressed == nil {
		return
	}
	contacts := slices.Clone(d.Config.Contacts)
	for _, m := range d.Config.Members {
		contacts = append(contacts, m.Address)
	}
	slices.Sort(contacts)
	for _, address := range slices.Compact(contacts) {
		if address != d.Self.Address {
			d.requestStatus(actor.NewPID(address, actorname.MemberName(d.Config.Group, 0)))
		}
	}
}

func (d *removalDetector) requestStatus(member *actor.PID) {
	if d.sender == nil {
		d.sender, d.cancel = delivery.Callback(func(reply any, _ *actor.PID) {
			if s, ok := reply.(*raftpb.Status); ok {
				d.Mailbox.PostUserMessage(&PeerStatus{s})
			}
		}).Register(d.System, "status")
	}
	delivery.Send(d.System, member,
		&actor.MessageEnvelope{Message: &raftpb.GetStatus{}, Sender: d.sender})
}

func (d *removalDetector) stop() {
	if d.cancel != nil {
		d.cancel()
	}
}

// onStatus handles a peer's status, and records the peer's address in case it has changed. Only the
// leader's status can prove that this member was removed or is unreachable. If the peer is not the
// leader, onStatus requests the status from the leader that the peer names.
func (d *removalDetector) onStatus(s *raftpb.Status, groupID uint64) {
	m, isMember := d.Node.Configuration().Member(node.ID(s.Id))
	isSameGroup := s.GroupId == groupID
	if isMember && m.ID != d.Config.ID && isSameGroup && s.Address != "" {
		d.addresses.Move(m, s.Address)
	}
	if s.Role == raftpb.Status_LEADER && (isSameGroup || groupID == 0) {
		d.NotifyKeeper(keeper.LeaderFound{Address: s.Address})
	}
	hasJoined := d.Keeper != nil && d.Keeper.HasJoinedBefore(s)
	switch own := raftstatus.Member(s, uint64(d.Config.ID)); {
	case d.Node.Leader() != node.None || s.Leader == 0 || node.Term(s.Term) < d.Node.Term():
	case !isSameGroup && groupID != 0:
	case s.Role != raftpb.Status_LEADER:
		address := raftstatus.Member(s, s.Leader).GetAddress()
		if pid := d.addresses.PIDAt(node.ID(s.Leader), address); pid != nil {
			d.requestStatus(pid)
		}
	case d.isRemovalCommitted(d.Config.ID, s) && (d.Node.Status().LastIndex > 0 || hasJoined):
		d.hasJoined = hasJoined
		d.reportRemoval(node.ID(s.Id))
	case own.GetContact() == raftpb.MemberInfo_UNREACHABLE && s.Address != "":
		d.Problems.Report(raftpb.Problem_TRANSPORT, s.Id,
			"the leader cannot reach this member at %s: check its ID, address, port and "+
				"certificate", own.Address)
	}
}

// isRemovalCommitted reports whether the leader has committed a configuration without member id.
func (d *removalDetector) isRemovalCommitted(id node.ID, leader *raftpb.Status) bool {
	if raftstatus.Member(leader, uint64(id)) != nil {
		d.term = 0
		return false
	}
	if leader.CommitIndex == leader.LastIndex ||
		d.term == node.Term(leader.Term) && node.Index(leader.CommitIndex) >= d.lastIndex {
		return true
	}
	d.term, d.lastIndex = node.Term(leader.Term), node.Index(leader.LastIndex)
	return false
}
