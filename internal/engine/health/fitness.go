package health

import (
	"math"
	"slices"
	"sync/atomic"

	"example.com/raftactor/internal/engine/keeper"
	"example.com/raftactor/internal/engine/shared/applyfeed"
	"example.com/raftactor/internal/engine/shared/catchup"
	"example.com/raftactor/internal/engine/shared/core"
	"example.com/raftactor/internal/engine/shared/peers"
	"example.com/raftactor/internal/engine/ticker"
	"example.com/raftactor/node"
)

// machineStallTimeouts is the delay, in election timeouts, from which on a machine is stalled.
const machineStallTimeouts = 2

// peakTimeoutsMax limits the time, in election timeouts, for which a delay counts after its end.
// If all members have hung, one that has recovered must soon replace a leader that has not.
const peakTimeoutsMax = 5

// The causes for which a member is unfit to lead, as in its status.
const (
	causeDiskStalled    = "its disk is stalled"
	causeMachineStalled = "its machine is stalled, or far behind"
	causeDiskFull       = "its disk is full"
	causeDiskSlow       = "its disk is slow"
	causeMachineSlow    = "its machine is slow"
	causeCatchingUp     = "it is catching up"
	causeLeaderless     = "it has no leader to confirm that it is up to date"
	causeDiverged       = "its state differs from that of a majority"
)

// fitness judges whether the member is fit to lead. The node compares the result with that of the
// others, in elections and transfers. The balancer of the process reads it from the status.
//
// All times are on the ActiveClock, so that a busy host makes no member unfit.
type fitness struct {
	*core.Member
	catchUp   *catchup.Tracker
	syncs     *peers.Syncs
	feed      *applyfeed.Feed
	addresses *peers.AddressBook
	ticks     *ticker.Counter

	// unapplied times the committed entries, and work all that waits for the applier, such as
	// queries.
	unapplied core.Backlog
	work      workProgress
	// delay is the present one of the machine or the disk, or -1 if neither has work.
	delay int64
	// peaks are the recent delays that no later one has reached, the highest first.
	peaks     []peak
	probation probation
	contact   leaderContact
	reported  node.Fitness
	// notified is the last event for the keeper.
	notified keeper.FitnessChanged
	stallLog stallLog
	// cause is nil for a fit member. Any goroutine reads it.
	cause atomic.Pointer[string]
}

// A peak is a delay that counts until a time.
type peak struct{ delay, until int64 }

// update judges the member after a turn. It reports whether the node has something to send or to
// sync because of that.
func (f *fitness) update(s *node.Status, applied node.Index) (hasActions bool) {
	f.unapplied.Update(applied, s.Applicable, f.ActiveClock)
	finished := f.feed.Finished()
	f.work.update(finished, f.feed.Due(), f.ActiveClock)
	machine, work := f.unapplied.Delay(f.ActiveClock), f.work.stall(finished, f.ActiveClock)
	disk := int64(s.UnsyncedTicks)
	f.delay = max(machine, work, disk)
	if f.unapplied.IsEmpty() && f.work.waiting.IsEmpty() && s.UnsyncedSeq == 0 {
		f.delay = -1
	}
	// Queries that hold up no command are no reason for an election, because the next leader would
	// get the same ones. Only one that seems to hang is.
	if work >= f.Ticks(f.Config.RequestTimeout/2) {
		machine = max(machine, work)
	}
	condition, cause := f.classify(machine, disk)
	isLeader := s.Role == node.Leader
	if f.probation.update(f.ActiveClock, s, f.doubt(s, cause)) {
		f.Step(&node.ProbeDisk{})
		f.probation.probe, hasActions = f.syncs.Requested(), true
	}
	if !isLeader && f.probation.condition() > condition {
		condition, cause = f.probation.condition(), f.probation.doubt.cause()
	}
	now := node.Fitness{
		Condition: condition, DiskStalled: stallsDisk(cause), Priority: int16(f.Config.Priority),
		DelayTicks:   uint32(min(f.comparableDelay(cause, isLeader), math.MaxUint32)),
		Disconnected: f.addresses.Disconnected(), Diverged: f.IsOutvoted.Load(),
	}
	if now != f.reported {
		f.reported = now
		hasActions = len(f.Step(&f.reported)) > 0 || hasActions
	}
	f.logStall(cause, applied, finished)
	f.publishCause(cause)
	news := keeper.FitnessChanged{IsFit: cause == "", DoubtsProcess: f.probation.doubtsProcess()}
	if news != f.notified {
		f.notified = news
		f.NotifyKeeper(f.notified)
	}
	return hasActions
}

// classify is the rule that says whether the member is fit to lead. The first cause that applies wins.
// A member is stalled at the limit of its machine or disk, by default a second, and slow at half of
// that limit. A leader that is only slow keeps the leadership.
func (f *fitness) classify(machine, disk int64) (node.Condition, string) {
	machineLimit, diskLimit := f.machineLimit(), f.diskLimit()
	switch {
	case disk >= diskLimit:
		return node.ConditionStalled, causeDiskStalled
	case machine >= machineLimit:
		return node.ConditionStalled, causeMachineStalled
	case f.IsDiskFull():
		return node.ConditionStalled, causeDiskFull
	case f.IsOutvoted.Load():
		return node.ConditionStalled, causeDiverged
	case disk > (diskLimit-1)/2:
		return node.ConditionSlow, causeDiskSlow
	case machine >= machineLimit/2:
		return node.ConditionSlow, causeMachineSlow
	case !f.catchUp.IsDone() && f.Node.Leader() == node.None:
		return node.ConditionReluctant, causeLeaderless
	case !f.catchUp.IsDone():
		return node.ConditionReluctant, causeCatchingUp
	}
	if f.Keeper != nil {
		if cause := f.Keeper.Reluctance(); cause != "" {
			return node.ConditionReluctant, cause
		}
	}
	return node.ConditionFit, ""
}

// doubt returns the reason for a probation that has come up in this turn, if any.
func (f *fitness) doubt(s *node.Status, cause string) doubt {
	wasFrozen := f.ticks.TakeSuspension() >= f.probation.electionTicks
	wasCutOff := f.contact.update(f.ActiveClock, s, f.probation.electionTicks)
	switch {
	case cause == causeDiskStalled:
		return diskStall
	case wasFrozen:
		return freeze
	case wasCutOff:
		return outage
	case cause == causeMachineStalled, cause == causeDiskFull:
		return stall
	}
	return noDoubt
}

func (f *fitness) machineLimit() int64 {
	return machineStallTimeouts * f.ElectionTicks()
}

func (f *fitness) diskLimit() int64 { return f.Ticks(f.Config.DiskStallTimeout) }

// noticeableDelay is the least delay that matters in a comparison with a stalled leader.
func (f *fitness) noticeableDelay() int64 { return max(1, min(f.machineLimit(), f.diskLimit())/4) }

// comparableDelay returns node.Fitness.DelayTicks. A follower that has just finished a command that
// is slow everywhere must not seem faster than a leader that is still at it. So it goes on to
// report the delay for twice that time, and for peakTimeoutsMax at most.
func (f *fitness) comparableDelay(cause string, isLeader bool) int64 {
	delay := f.delay
	if delay < f.noticeableDelay() {
		delay = 0
	}
	f.peaks = slices.DeleteFunc(f.peaks, func(p peak) bool {
		return p.delay <= delay || p.until <= f.ActiveClock
	})
	if delay > 0 {
		lengthMax := peakTimeoutsMax * f.ElectionTicks()
		f.peaks = append(f.peaks, peak{delay, f.ActiveClock + min(2*delay, lengthMax)})
	}
	if !isLeader && len(f.peaks) > 0 {
		delay = f.peaks[0].delay
	}
	if cause == causeDiskFull || cause == causeDiverged { // it answers, unlike one that hangs
		delay = max(delay, f.machineLimit())
	}
	return delay
}

func (f *fitness) publishCause(cause string) {
	if cause == f.unfitCause() {
		return
	}
	if cause == "" {
		f.cause.Store(nil)
	} else {
		f.cause.Store(new(cause))
	}
}

// unfitCause returns Status.UnfitReason. It is safe for concurrent use.
func (f *fitness) unfitCause() string {
	if cause := f.cause.Load(); cause != nil {
		return *cause
	}
	return ""
}

// stalls reports which part of the member is stalled, if any. It is safe for concurrent use.
func (f *fitness) stalls() (disk, machine bool) {
	cause := f.unfitCause()
	return stallsDisk(cause), cause == causeMachineStalled || cause == causeDiverged
}

func stallsDisk(cause string) bool { return cause == causeDiskStalled || cause == causeDiskFull }

// TicksUntilDue returns the time of the next update. Neither a machine nor a disk that hangs causes
// a turn.
func (f *fitness) ticksUntilDue() int64 {
	due := int64(math.MaxInt64)
	if f.delay >= 0 {
		due = max(f.noticeableDelay()-f.delay, f.Ticks(f.Config.HeartbeatInterval))
	}
	if f.probation.end() > f.ActiveClock {
		due = min(due, f.probation.end()-f.ActiveClock)
	}
	return due
}
