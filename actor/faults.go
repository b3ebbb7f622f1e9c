package raft

import (
	"time"

	"example.com/raftactor/node"
)

// peerFaults reports invalid messages from peers.
type peerFaults struct {
	*core

	// faults has the time of the last report for each fault of a peer, in ticks.
	faults map[peerFault]int64
	// conflicts has the last time when each peer contradicted this member's group, in ticks.
	conflicts map[peerFault]int64
}

// A peerFault is a kind of fault of one peer.
type peerFault struct {
	peer  ID
	fault node.Violation
}

// faultInterval is the time between two reports of the same fault, and the time after which a
// problem is resolved.
const faultInterval = time.Minute

// faultsMax limits the size of peerFaults.faults: a sender can name any member.
const faultsMax = 1024

// reportFault reports an invalid message from a peer. It also publishes an event if the peer
// belongs to another group, or contradicts committed entries.
func (f *peerFaults) reportFault(a *node.ProtocolViolation) {
	key := peerFault{a.Peer, a.Kind}
	isConflict := a.Kind == node.OtherGroup || a.Kind == node.ConflictingEntry
	if isConflict {
		if f.conflicts == nil || len(f.conflicts) == faultsMax {
			f.conflicts = map[peerFault]int64{}
		}
		f.conflicts[key] = f.clock
	}
	if last, ok := f.faults[key]; ok && f.clock-last < int64(f.cfg.ticks(faultInterval)) {
		return
	}
	if f.faults == nil || len(f.faults) == faultsMax {
		f.faults = map[peerFault]int64{}
	}
	f.faults[key] = f.clock
	if !isConflict {
		f.logger.Warn("invalid message from a peer", "peer", uint64(a.Peer), "fault",
			a.Kind.String(), "detail", a.Detail)
		return
	}
	f.logger.Error("a peer contradicts this member's group; this member keeps its data", "peer",
		uint64(a.Peer), "detail", a.Detail)
	remedy := "to move a member to another group, start it with an empty directory, and have it " +
		"join"
	if a.Kind == node.ConflictingEntry {
		remedy = "committed entries were lost elsewhere, by members with emptied or old " +
			"directories: keep the directory of the member that has them"
	}
	f.problems.report(Problem_GROUP_CONFLICT, uint64(a.Peer),
		"member %d contradicts this group: %s; %s", a.Peer, a.Detail, remedy)
	f.publish(&GroupConflict{Group: f.cfg.Group, Member: f.cfg.ID, Peer: a.Peer, Detail: a.Detail})
}

// onMessage ends the conflict with a peer that is in this group now.
func (f *peerFaults) onMessage(h *node.Header) {
	if len(f.conflicts) > 0 && h.Group == f.node.Status().Group {
		f.endConflict(peerFault{h.From, node.OtherGroup})
	}
}

// tick ends the conflicts with peers that have fallen silent.
func (f *peerFaults) tick() {
	for key, last := range f.conflicts {
		if f.clock-last >= int64(f.cfg.ticks(faultInterval)) {
			f.endConflict(key)
		}
	}
}

func (f *peerFaults) endConflict(key peerFault) {
	delete(f.conflicts, key)
	delete(f.faults, key) // so that a new conflict is reported at once
	if len(f.conflicts) == 0 {
		f.problems.resolve(Problem_GROUP_CONFLICT)
	}
}
