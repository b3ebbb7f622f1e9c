package client

import (
	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/internal/engine/process"
	"example.com/raftactor/internal/engine/raftstatus"
	"example.com/raftactor/internal/engine/request"
	"example.com/raftactor/node"
	"example.com/raftactor/raftpb"
)

// A leader that falls silent or hangs rejects nothing. So a client whose command is late asks the
// members who leads, and repeats the command if the leader is new.

// waitPerInterval is the ratio of a command's wait to the interval between these requests. The
// interval grows, so that a slow group leaves the link to its neighbors.
const waitPerInterval = int64(patienceMin/clientTick) / lateTicks

// watchLeader has the members asked for their status soon, if a command may wait at a former
// leader.
func (w *clientWorker) watchLeader(o *clientRequest, now int64) {
	mayBeSilent := o.inflight == &w.client.proposals && w.isLate(o) &&
		!w.client.route.Load().isLocal
	if mayBeSilent || o.isRepeatedCommand() {
		interval := max(lateTicks<<o.lateCount, (now-o.time.Load())/waitPerInterval)
		w.discoverAt = min(w.discoverAt, now+min(interval, discoverTicksMin))
		w.wakeAt(w.discoverAt)
	}
}

// onLeaderKnown ends the patience with repeated commands if the leader is new. They may wait at a
// former leader that hangs, and their patience has grown to many seconds.
func (w *clientWorker) onLeaderKnown(term uint64) {
	if term == w.leaderTerm {
		return
	}
	w.leaderTerm = term
	for _, f := range w.client.inflight() {
		for _, o := range f.matching((*clientRequest).isRepeatedCommand) {
			w.stopWaiting(o)
		}
	}
}

var _ request.Repeater = (*clientRequest)(nil)

// OnStranded implements [request.Repeater].
func (o *clientRequest) OnStranded(attempt *request.Request) {
	o.inflight.client.worker.post(attemptStranded{o, attempt})
}

// onStranded repeats a command at once. A slow member may still deliver the results of older ones,
// so this one would never be late.
func (w *clientWorker) onStranded(o *clientRequest, attempt *request.Request) {
	if !o.hasEnded.Load() && o.attempt.Load() == attempt && o.isIdempotent() {
		w.stopWaiting(o)
	}
}

// isRepeatedCommand reports whether an attempt is in flight that follows a late one, and that any
// leader would accept. The opening of a session counts as a command.
func (o *clientRequest) isRepeatedCommand() bool {
	return o.attempt.Load() != nil && o.lateCount > 0 && (o.first.Kind == request.OpenSession ||
		o.first.Kind == request.Propose && o.isIdempotent() && o.inflight.client.term == 0)
}

// isLate reports whether another system is late with an attempt that can be repeated.
func (w *clientWorker) isLate(o *clientRequest) bool {
	return o.attempt.Load() != nil && !o.to.isLocal && o.isIdempotent() &&
		w.clock.Ticks()-o.time.Load() >= lateTicks
}

// isStuck reports whether an attempt is late, and does not merely wait for its turn.
func (w *clientWorker) isStuck(o *clientRequest) bool {
	return w.isLate(o) && w.clock.Ticks()-o.waitsSince() >= lateTicks
}

// leaveStalledMembers repeats the late commands at the members that a leader knows to be stalled.
// Such a member may still deliver the results of older commands. A stalled leader is no faster.
func (w *clientWorker) leaveStalledMembers(leader *raftpb.Status) {
	for _, m := range leader.Members {
		if !isStalled(m) || isStalled(raftstatus.Member(leader, leader.Id)) {
			continue
		}
		stalled := actor.NewPID(m.Address, process.MemberName(leader.Group, node.ID(m.Id)))
		for _, o := range w.client.proposals.matching(w.isLate) {
			if isSameMember(o.to.pid, stalled) {
				w.stopWaiting(o)
			}
		}
	}
}

func isStalled(m *raftpb.MemberInfo) bool { return m.GetMachineStalled() || m.GetDiskStalled() }
