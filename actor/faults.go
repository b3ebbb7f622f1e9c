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
	// conflict is the last time when a peer contradicted this member's group, in ticks, or zero.
	conflict int64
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
		f.conflict = max(f.clock, 1)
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

// tick resolves a conflict that has ended.
func (f *peerFaults) tick() {
	age := f.clock - f.conflict
	if f.conflict != 0 && age >= int64(f.cfg.ticks(faultInterval)) {
		f.conflict = 0
		f.problems.resolve(Problem_GROUP_CONFLICT)
	}
}
