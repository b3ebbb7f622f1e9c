package belonging

import (
	"math"
	"time"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/internal/contract/config"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// peerFaults reports invalid messages from peers.
type peerFaults struct {
	*core.Member

	// faults stores the tick at which each fault was last logged, to limit the rate of records.
	faults map[peerFault]int64
	// conflicts contains the faults that currently cause the problem GROUP_CONFLICT, with the tick
	// at which each fault last occurred.
	conflicts map[peerFault]int64
	// isFromLeader is true if the node is handling a Heartbeat or AppendEntries message, which only
	// a leader sends.
	isFromLeader bool
}

// A peerFault is a map key that identifies one kind of protocol violation by one peer.
type peerFault struct {
	peer  node.ID
	fault node.Violation
	// address is the peer's address. It is set only if the peer belongs to a different group, and
	// its messages are dropped before they reach the node.
	address string
	// isUndecided is true if this member has no group ID yet, so the peer's group may turn out to
	// be the right group. It is set only together with address.
	isUndecided bool
	// isContradicted is true if the peer is the leader, but lacks entries that this member has
	// committed.
	isContradicted bool
	// isPredecessor is true if the peer belongs to the old group from which this group was
	// recovered or restored. The peer should stop when it gets this member's reply. If its messages
	// continue, the old group may still be serving.
	isPredecessor bool
}

// faultInterval is the minimum time between two reports of the same fault. It is also the default
// time after which a conflict with a silent peer ends.
const faultInterval = time.Minute

// faultsMax limits the size of the maps in peerFaults, because a sender can claim any member ID.
const faultsMax = 1024

// otherGroupSilence is how long a peer from a different group (see [OtherGroupHeard]) must be
// silent before the conflict ends. Even an idle leader sends several heartbeats in that time.
const otherGroupSilence = 3 * config.IdleHeartbeatInterval

// predecessorSilenceMin is the minimum silence after which a group that was replaced by a recovery
// or a restore counts as stopped. Even an idle leader would send a heartbeat in that time.
const predecessorSilenceMin = config.IdleHeartbeatInterval + 2*time.Second

// reportFault reports an invalid message from a peer.
func (f *peerFaults) reportFault(a *node.ProtocolViolation) {
	key := peerFault{peer: a.Peer, fault: a.Kind}
	key.isContradicted = a.Kind == node.ConflictingEntry && f.isContradicted()
	key.isPredecessor = a.Kind == node.OtherGroup && f.isFromPredecessor(a.Message)
	f.report(key, a.Detail)
}

// isFromPredecessor reports whether m comes from the old group that this group has replaced in a
// recovery or a restore.
//
// The group ID in m normally decides. But an old member that stops notifies its former peers with a
// HeartbeatReply that lacks the old ID. That message must not look like a new conflict with a third
// group. During a conflict with the old group, any HeartbeatReply is therefore attributed to the
// old group.
func (f *peerFaults) isFromPredecessor(m node.Message) bool {
	if _, isReply := m.(*node.HeartbeatReply); isReply {
		for key := range f.conflicts {
			if key.isPredecessor {
				return true
			}
		}
	}
	own := f.Node.Status().Group
	return own == m.Head().Group.Successor(uint32(own>>32))
}

func (f *peerFaults) isContradicted() bool {
	return f.Node.Status().ContradictedBy != node.None
}

// reportOtherGroup reports a peer that belongs to a different group with the same name.
func (f *peerFaults) reportOtherGroup(n OtherGroupHeard) {
	key := otherGroupFault(n.ID, n.Address, f.Node.Status().Group == 0)
	whose := "another group of this name"
	if key.isUndecided {
		whose = "a group that this member's options do not name"
	}
	f.report(key, "it runs at "+n.Address+", in "+whose+", and this member ignores its messages")
}

func otherGroupFault(peer node.ID, address string, isUndecided bool) peerFault {
	return peerFault{peer: peer, fault: node.OtherGroup, address: address, isUndecided: isUndecided}
}

// report logs a fault, at most once per faultInterval. It also reports GROUP_CONFLICT and publishes
// an event if the peer belongs to a different group, contradicts committed entries, or leads with
// an old copy of its storage.
func (f *peerFaults) report(key peerFault, detail string) {
	isConflict := key.fault == node.OtherGroup || key.fault == node.ConflictingEntry ||
		key.fault == node.CopiedStorage && f.isFromLeader && f.Node.Leader() == node.None
	if _, isKnown := f.conflicts[key]; isConflict && !isKnown {
		// Report a new conflict at once, even if the same fault was just logged as a mere warning.
		delete(f.faults, key)
	}
	if isConflict {
		if f.conflicts == nil || len(f.conflicts) == faultsMax {
			f.conflicts = map[peerFault]int64{}
		}
		f.conflicts[key] = f.Clock
	}
	if last, ok := f.faults[key]; ok && f.Clock-last < f.Ticks(faultInterval) {
		return
	}
	if f.faults == nil || len(f.faults) == faultsMax {
		f.faults = map[peerFault]int64{}
	}
	f.faults[key] = f.Clock
	if !isConflict {
		f.Logger.Warn("invalid message from a peer", "peer", uint64(key.peer), "fault",
			key.fault.String(), "detail", detail)
		return
	}
	f.Logger.Error("a peer contradicts this member's group; this member keeps its data", "peer",
		uint64(key.peer), "detail", detail)
	remedy := "if the other group lists this member by mistake, remove the member there; to move " +
		"a member to another group, start it with another, empty directory, and an address of " +
		"that group in Join"
	switch {
	case key.isUndecided:
		remedy = "if that is its group, add " + key.address + " to Join, and restart this " +
			`member; if not, see "Two groups of one name" in docs/programming/groups.md`
	case key.isPredecessor:
		remedy = "that member stops at this one's reply, and this report ends seconds later; if " +
			"it lasts, the old group may still serve: stop its members, and keep their directories"
	case key.fault == node.CopiedStorage:
		remedy = "it leads with an old copy of its directory, and may lack committed entries: " +
			"stop this member now, and keep the directory, before it follows that leader"
	case key.isContradicted:
		remedy = "it leads without entries that this member has committed, so this member serves " +
			"no requests: keep the directory, which may have the only copy of them"
	case key.fault == node.ConflictingEntry:
		remedy = "committed entries were lost elsewhere, by members with emptied or old " +
			"directories: keep the directory of the member that has them"
	}
	f.Problems.Report(raftpb.Problem_GROUP_CONFLICT, uint64(key.peer),
		"member %d contradicts this group: %s; %s", key.peer, detail, remedy)
	f.Publish(&event.GroupConflict{
		Group: f.Config.Group, Member: f.Config.ID, Peer: key.peer, Detail: detail,
	})
}

// onMessage records whether m comes from a leader. If the sender was reported as a member of a
// different group, but now uses this group's ID, onMessage also ends that conflict.
func (f *peerFaults) onMessage(m node.Message, address string) {
	_, isHeartbeat := m.(*node.Heartbeat)
	_, hasEntries := m.(*node.AppendEntries)
	f.isFromLeader = isHeartbeat || hasEntries
	h := m.Head()
	if len(f.conflicts) > 0 && h.Group == f.Node.Status().Group {
		f.endConflict(peerFault{peer: h.From, fault: node.OtherGroup})
		f.endConflict(peerFault{peer: h.From, fault: node.OtherGroup, isPredecessor: true})
		f.endConflict(otherGroupFault(h.From, address, false))
		f.endConflict(otherGroupFault(h.From, address, true))
	}
}

// tick ends the conflicts with peers that have been silent for long enough. A conflict with a
// leader that lacks committed entries is different: it lasts as long as the node reports it.
func (f *peerFaults) tick() {
	for key, last := range f.conflicts {
		isOver := f.Clock-last >= f.silenceTicks(key)
		if key.isContradicted {
			isOver = !f.isContradicted()
		}
		if isOver {
			f.endConflict(key)
		}
	}
}

// ticksUntilDue returns the number of ticks until a conflict expires, so that an idle member wakes
// up in time. It considers only conflicts with the old group that this group has replaced.
func (f *peerFaults) ticksUntilDue() int64 {
	due := int64(math.MaxInt64)
	for key, last := range f.conflicts {
		if key.isPredecessor {
			due = min(due, last+f.silenceTicks(key)-f.Clock)
		}
	}
	return due
}

// silenceTicks returns how many ticks the peer must be silent before the conflict ends.
func (f *peerFaults) silenceTicks(key peerFault) int64 {
	silence := faultInterval
	switch {
	case key.address != "":
		silence = otherGroupSilence
	case key.isPredecessor:
		silence = max(predecessorSilenceMin, listenTimeouts*f.Config.ElectionTimeout)
	}
	return f.Ticks(silence)
}

func (f *peerFaults) endConflict(key peerFault) {
	delete(f.conflicts, key)
	delete(f.faults, key) // so that a new conflict is reported at once
	if len(f.conflicts) == 0 {
		f.Problems.Resolve(raftpb.Problem_GROUP_CONFLICT)
	}
}

// OtherGroupHeard notifies the raft actor that a peer's messages were dropped, because the peer
// belongs to a different group with the same name.
type OtherGroupHeard struct {
	ID      node.ID
	Address string
}

// IgnoreDeadLetterLogging keeps Proto.Actor from logging the message if the raft actor has stopped.
func (OtherGroupHeard) IgnoreDeadLetterLogging() {}
