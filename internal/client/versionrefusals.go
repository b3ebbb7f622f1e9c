package client

import (
	"errors"
	"time"

	"example.com/raftactor/raftpb"
)

// A command that needs a newer version waits for the upgrade of the group, which may take hours.
// Meanwhile no later ordered command can be applied, and the session keeps all later results. The
// client therefore fails the waiting command if it blocks a command that the group would accept.

// refusalTicks is the time after which commands that need a newer version are no longer expected to
// be accepted soon. A new leader refuses them for a moment, too.
const refusalTicks = int64(time.Second / clientTick)

var errHoldsUpOthers = errors.New("the command holds up later ones: to let it wait for the " +
	"upgrade, set Options.OrderPerActor, or give its sender a raft.Client of its own")

// versionRefusals are the recent rejections of commands for their version. Owned by the worker.
type versionRefusals struct {
	// The current series of refusals began at since. It ends at until, unless another refusal
	// extends it.
	since, until int64
	// heldUp is the sequence of the newest command that a leader has rejected only because its
	// predecessor was missing.
	heldUp uint64
}

// holdsUpOthers records a rejection. It reports whether the command should fail, because it has
// been refused for its version for refusalTicks and blocks later commands.
func (w *clientWorker) holdsUpOthers(o *clientRequest, code raftpb.Code) bool {
	r, now := &w.refusals, w.clock.Ticks()
	if code == raftpb.Code_OUT_OF_ORDER {
		r.heldUp = max(r.heldUp, o.id.Sequence)
	}
	canBeRenumbered := !o.isOrdered && o.attemptsInDoubt == 0
	if code != raftpb.Code_CHANGE_IN_PROGRESS || o.list != &w.client.commands ||
		canBeRenumbered {
		return false
	}
	if now >= r.until {
		r.since = now
	}
	r.until = now + refusalTicks
	return now-r.since >= refusalTicks &&
		(o.isOrdered && r.heldUp > o.id.Sequence || o.list.isSessionFull())
}

// isSessionFull reports whether further commands wait for room among the session's results.
func (l *requestList) isSessionFull() bool {
	newest := l.newest
	if l.firstWaiting != nil {
		newest = l.firstWaiting.older
	}
	// The newest command is the farthest from the oldest one, so it is the first to lack room.
	return !l.hasFreeSequence() ||
		newest != nil && newest.state == queued && l.reasonToWait(newest) == sessionFull
}
