package raft

import "example.com/raftactor/actor/internal/request"

// A leader that falls silent or hangs rejects nothing. So a client whose command is late asks the
// members who leads, and repeats the command if the leader is new.
const (
	patienceTicksMin = int64(patienceMin / clientTick)
	// questionsPerAttempt is how often the client asks until its patience ends. The interval grows
	// with the patience, so that a slow group leaves the link to its neighbors.
	questionsPerAttempt = patienceTicksMin / lateTicks
)

// watchLeader has the members asked for their status soon, if a command may wait at a former
// leader.
func (w *clientWorker) watchLeader(o *clientRequest, now int64) {
	mayBeSilent := o.inflight == &w.client.proposals && w.isLate(o) &&
		!w.client.route.Load().isLocal
	mayHang := o.isMovableCommand() && (o.lateCount > 0 || now-o.time.Load() >= patienceTicksMin)
	if !mayBeSilent && !mayHang {
		return
	}
	at := now + int64(o.basePatience()/clientTick)/questionsPerAttempt
	w.discoverAt = min(w.discoverAt, at, now+discoverTicksMin)
	w.wakeAt(w.discoverAt)
}

// onLeaderKnown ends the patience with repeated commands if the leader is new, because it has grown
// to many seconds. First attempts keep patienceMin, whatever their size: see isOverdue.
func (w *clientWorker) onLeaderKnown(term uint64) {
	if term == w.leaderTerm {
		return
	}
	if w.leaderTerm != 0 {
		w.leaderChangedAt = w.clock.Ticks()
	}
	w.leaderTerm = term
	isRepeated := func(o *clientRequest) bool { return o.isMovableCommand() && o.lateCount > 0 }
	for _, f := range w.client.inflight() {
		for _, o := range f.matching(isRepeated) {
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
