package membership

import (
	"math"
	"time"

	"example.com/raftactor/actor/event"
	"example.com/raftactor/internal/engine/config"
	"example.com/raftactor/internal/engine/shared/core"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// peerFaults reports invalid messages from peers.
type peerFaults struct {
	*core.Member

	// faults has the time of the last report for each fault of a peer, in ticks.
	faults map[peerFault]int64
	// conflicts has the last time when each peer contradicted this member's group, in ticks.
	conflicts map[peerFault]int64
	// isFromLeader: the message of the present step is one that only a leader sends.
	isFromLeader bool
}

// A peerFault is a kind of fault of one peer.
type peerFault struct {
	peer  node.ID
	fault node.Violation
	// address is set for a member of another group whose messages do not reach the node.
	address string
	// isUndecided is set with an address while this member has no group, so that may be its own.
	isUndecided bool
	// isContradicted is set if the peer leads, and lacks entries that this member has committed.
	isContradicted bool
	// isPredecessor is set if this group was recovered or restored from the peer's. The node's
	// reply stops that group. While it still serves, its members keep sending.
	isPredecessor bool
}

// faultInterval is the time between two reports of the same fault, and the time after which a
// problem is resolved.
const faultInterval = time.Minute

// faultsMax limits the size of peerFaults.faults: a sender can name any member.
const faultsMax = 1024

// otherGroupSilence is the silence after which the conflict of a [OtherGroupHeard] ends. A leader
// contacts each of its members several times in that time.
const otherGroupSilence = 3 * config.IdleHeartbeatInterval

// predecessorSilenceMin is a silence that even an idle leader would break.
const predecessorSilenceMin = config.IdleHeartbeatInterval + 2*time.Second

// reportFault reports an invalid message from a peer.
func (f *peerFaults) reportFault(a *node.ProtocolViolation) {
	key := peerFault{peer: a.Peer, fault: a.Kind}
	key.isContradicted = a.Kind == node.ConflictingEntry && f.isContradicted()
	key.isPredecessor = a.Kind == node.OtherGroup && f.isFromPredecessor(a.Message)
	f.report(key, a.Detail)
}

// isFromPredecessor reports whether a message comes from the group that this one has replaced. Its
// members pass the news of their end on to all former peers, in a reply without their group's id.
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

// reportOtherGroup reports a member of another group.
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

// report reports a fault. It also publishes an event if the peer belongs to another group,
// contradicts committed entries, or leads with an old copy of its storage.
func (f *peerFaults) report(key peerFault, detail string) {
	isConflict := key.fault == node.OtherGroup || key.fault == node.ConflictingEntry ||
		key.fault == node.CopiedStorage && f.isFromLeader && f.Node.Leader() == node.None
	if _, isKnown := f.conflicts[key]; isConflict && !isKnown {
		delete(f.faults, key) // it may have been a lesser fault so far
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

// OnMessage ends the conflicts with a peer that is in this group now.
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

// tick ends the conflicts with peers that have fallen silent. A contradiction outlasts a silence.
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

// TicksUntilDue wakes an idle member when its predecessor has been silent for long enough.
func (f *peerFaults) ticksUntilDue() int64 {
	due := int64(math.MaxInt64)
	for key, last := range f.conflicts {
		if key.isPredecessor {
			due = min(due, last+f.silenceTicks(key)-f.Clock)
		}
	}
	return due
}

// silenceTicks returns the silence of the peer after which a conflict ends.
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

// OtherGroupHeard: a member of another group of this name has sent an envelope, which was dropped.
type OtherGroupHeard struct {
	ID      node.ID
	Address string
}

func (OtherGroupHeard) IgnoreDeadLetterLogging() {}
