package membership

import (
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/internal/engine/keeper"
	"example.com/raftactor/internal/engine/process"
	"example.com/raftactor/internal/engine/raftstatus"
	"example.com/raftactor/internal/engine/shared/catchup"
	"example.com/raftactor/internal/engine/shared/core"
	"example.com/raftactor/internal/engine/shared/peers"
	"example.com/raftactor/internal/engine/ticker"
	"example.com/raftactor/internal/platform/async"
	"example.com/raftactor/internal/platform/persystem"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A removalDetector detects that the group has removed this member. A running member finds that in
// the log. A member that was down does not, because the others no longer send to it. So a member
// without a leader asks the others for their status, and trusts that of the leader.
type removalDetector struct {
	*core.Member
	addresses *peers.AddressBook
	ticks     *ticker.Counter
	catchUp   *catchup.Tracker

	// isMember: the newest configuration has this incarnation of the member, or had it until
	// reported.
	isMember bool
	// isNamed: such a configuration has named the incarnation, so it meant no former member.
	isNamed bool
	// reported: Removed has been published.
	reported bool
	// hasJoined: the group has added the member, whose log may be empty all the same.
	hasJoined bool
	// leaderless counts the ticks without a leader since the last request for a status.
	leaderless int64
	// probes counts these requests since the member had a leader.
	probes int
	// sender gets the replies, until cancel. Both are nil before the first request.
	sender *actor.PID
	cancel func()
	// term and lastIndex are those of a leader whose last configuration did not have this member,
	// and was not committed.
	term      node.Term
	lastIndex node.Index
}

// A PeerStatus is the reply of another member.
type PeerStatus struct{ *raftpb.Status }

func (*PeerStatus) IgnoreDeadLetterLogging() {}

func (d *removalDetector) onMembershipChanged(a *node.MembershipChanged) {
	if _, ok := a.Configuration.Member(d.Config.ID); a.Committed && !ok {
		d.updateMembership(a.Index)
	} else {
		d.updateMembership(0)
	}
}

// updateMembership looks for this member in its newest configuration. committed is the index of a
// configuration without the member that has just been committed, or zero.
//
// A member that joins reads the removal of an earlier one with its ID in the log. So a removal
// counts only if the member was named before, or had learned a lower commit index from the leader.
func (d *removalDetector) updateMembership(committed node.Index) {
	m, ok := d.Node.Configuration().Member(d.Config.ID)
	known := d.catchUp.Target()
	switch {
	case d.IsIn(d.Node.Configuration()):
		d.isMember, d.isNamed, d.reported = true, d.isNamed || m.Incarnation != 0, false
		d.Problems.Resolve(raftpb.Problem_REMOVED)
	case !ok && committed != 0 && d.isMember && (d.isNamed || known != 0 && known < committed):
		d.removed(d.Node.Leader())
	}
}

// removed reports once that the group has removed this member.
func (d *removalDetector) removed(by node.ID) {
	d.isMember = false
	if d.reported {
		return
	}
	d.reported = true
	detail := "the group has removed this member: stop it, or add it again"
	isEmptyFounder := d.Node.Status().LastIndex <= 1 && !d.hasJoined
	if isEmptyFounder {
		detail = "the group exists without this member, and its founders cannot change: to add " +
			"the member, start it with Options.Join, or without Config.Members"
	}
	switch {
	case persystem.IsManaged(d.System, d.Config.Group), d.Keeper != nil && d.Keeper.IsLeaving():
		d.Logger.Info("the group has removed this member", "by", uint64(by))
	case isEmptyFounder && d.Keeper != nil && d.Keeper.MayJoin(): // as after a restore
		d.Logger.Debug("removed: "+detail, "by", uint64(by))
	default:
		d.Logger.Warn("removed: "+detail, "by", uint64(by))
	}
	d.Problems.Report(raftpb.Problem_REMOVED, 0, "%s", detail)
	d.Publish(&event.Removed{Group: d.Config.Group, Member: d.Config.ID})
}

// probeRemoval requests the status of another member, and of the contacts, after two election
// timeouts without a leader. The next ones follow after four, and then eight.
func (d *removalDetector) probeRemoval(elapsed int64) {
	if d.leaderless += elapsed; d.Node.Leader() != node.None || d.reported {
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
	if d.Transport.Addressed == nil {
		return
	}
	contacts := slices.Clone(d.Config.Contacts)
	for _, m := range d.Config.Members {
		contacts = append(contacts, m.Address)
	}
	slices.Sort(contacts)
	for _, address := range slices.Compact(contacts) {
		if address != d.Self.Address {
			d.requestStatus(actor.NewPID(address, process.MemberName(d.Config.Group, 0)))
		}
	}
}

func (d *removalDetector) requestStatus(member *actor.PID) {
	if d.sender == nil {
		d.sender, d.cancel = async.Callback(func(reply any, _ *actor.PID) {
			if s, ok := reply.(*raftpb.Status); ok {
				d.Mailbox.PostUserMessage(&PeerStatus{s})
			}
		}).Register(d.System, "status")
	}
	async.Send(d.System, member,
		&actor.MessageEnvelope{Message: &raftpb.GetStatus{}, Sender: d.sender})
}

func (d *removalDetector) stop() {
	if d.cancel != nil {
		d.cancel()
	}
}

// onStatus records the address of a member that has moved, and evaluates the status of a leader.
// The status of another member names the leader, to which the next request goes.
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
	case d.isConfirmed(d.Config.ID, s) && (d.Node.Status().LastIndex > 0 || hasJoined):
		d.hasJoined = hasJoined
		d.removed(node.ID(s.Id))
	case own.GetContact() == raftpb.MemberInfo_UNREACHABLE && s.Address != "":
		d.Problems.Report(raftpb.Problem_TRANSPORT, s.Id,
			"the leader cannot reach this member at %s: check its ID, address, port and "+
				"certificate", own.Address)
	}
}

// isConfirmed reports whether a leader has committed a configuration without the member.
func (d *removalDetector) isConfirmed(id node.ID, leader *raftpb.Status) bool {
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
