package raft

import "example.com/raftactor/actor/internal/request"

// A leader that falls silent or hangs rejects nothing. So a client whose command is late asks the
// members who leads, and repeats the command if the leader is new.
const (
	patienceTicksMin = int64(patienceMin / clientTick)
	// waitPerInterval is the ratio of a command's wait to the interval between these requests. The
	// interval grows, so that a slow group leaves the link to its neighbors.
	waitPerInterval = patienceTicksMin / lateTicks
)

// watchLeader has the members asked for their status soon, if a command may wait at a former
// leader.
func (w *clientWorker) watchLeader(o *clientRequest, now int64) {
	waited := now - o.time.Load()
	mayBeSilent := o.inflight == &w.client.proposals && w.isLate(o) &&
		!w.client.route.Load().isLocal
	mayHang := o.isMovableCommand() && (o.lateCount > 0 || waited >= patienceTicksMin)
	if mayBeSilent || mayHang {
		interval := min(max(lateTicks<<o.lateCount, waited/waitPerInterval), discoverTicksMin)
		w.discoverAt = min(w.discoverAt, now+interval)
		w.wakeAt(w.discoverAt)
	}
}

// onLeaderKnown ends the patience with repeated commands if the leader is new, because it has grown
// to many seconds. A first attempt may be a large command on its way to the new leader, so it is
// repeated only if the client's own member is stalled.
func (w *clientWorker) onLeaderKnown(s *Status, isLocal bool) {
	if s.Term == w.leaderTerm {
		return
	}
	w.leaderTerm = s.Term
	isStalled := isLocal && s.Leader != s.Id &&
		(s.UnfitReason == causeMachineStalled || s.UnfitReason == causeDiskStalled)
	mayBeStuck := func(o *clientRequest) bool {
		return o.isMovableCommand() && (o.lateCount > 0 || isStalled)
	}
	for _, f := range w.client.inflight() {
		for _, o := range f.matching(mayBeStuck) {
			w.stopWaiting(o)
		}
	}
}

// isMovableCommand reports whether an attempt is in flight that any leader would accept. The
// opening of a session counts as a command.
func (o *clientRequest) isMovableCommand() bool {
	return o.attempt.Load() != nil && (o.first.Kind == request.OpenSession ||
		o.first.Kind == request.Propose && o.isIdempotent() && o.inflight.client.term == 0)
}

// isLate reports whether another system is late with an attempt that can be repeated.
func (w *clientWorker) isLate(o *clientRequest) bool {
	return o.attempt.Load() != nil && !o.to.isLocal && o.isIdempotent() &&
		w.clock.Ticks()-o.time.Load() >= lateTicks
}
