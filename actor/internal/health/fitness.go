package health

import (
	"math"
	"slices"
	"sync/atomic"

	"example.com/raftactor/actor/internal/applyqueue"
	"example.com/raftactor/actor/internal/catchup"
	"example.com/raftactor/actor/internal/core"
	"example.com/raftactor/actor/internal/peers"
	"example.com/raftactor/internal/contract/keeper"
	"example.com/raftactor/internal/platform/ticker"
	"example.com/raftactor/node"
)

// machineStallTimeouts is the delay, in election timeouts, at which a state machine counts as
// stalled.
const machineStallTimeouts = 2

// peakTimeoutsMax limits how long, in election timeouts, a follower keeps reporting a delay that
// has ended (see comparableDelay). Suppose that all members hang for a minute, and only a follower
// recovers. Without the limit, the follower would seem too slow to replace the leader for two more
// minutes.
const peakTimeoutsMax = 5

// These reasons why a member is unfit to lead appear in Status.UnfitReason.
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

// fitness decides whether the member is fit to lead. The node compares the fitness of the members
// in elections and leadership transfers. The balancer, which spreads leaders over the processes,
// reads the fitness from the status.
//
// All times are ticks of Member.ActiveClock, which stops while the process is short of CPU, so that
// a busy host makes no member unfit.
type fitness struct {
	*core.Member
	catchUp    *catchup.Tracker
	syncs      *peers.Syncs
	applyQueue *applyqueue.Queue
	addresses  *peers.AddressBook
	ticks      *ticker.Counter

	// unapplied measures how long committed entries have waited for the state machine.
	unapplied core.Backlog
	// work measures how long any work, including queries, has waited for the state machine.
	work workProgress
	// delay is the state machine's or the disk's current delay, whichever is longer, in ticks. It
	// is -1 if both are idle.
	delay int64
	// peaks tracks the maximum of the recent delays, which is peaks[0]. Each further element is
	// newer and shorter, and becomes the maximum if it outlasts the elements before it.
	peaks     []peak
	probation probation
	contact   leaderContact
	reported  node.Fitness
	// notified is the last event sent to Member.Keeper, which manages the member's life cycle.
	notified keeper.FitnessChanged
	stallLog stallLog
	// cause is the reason why the member is unfit to lead, or nil. Any goroutine may read it.
	cause atomic.Pointer[string]
}

// A peak is a past delay that a follower keeps reporting. It expires at the tick in until.
type peak struct{ delay, until int64 }

// update recomputes the fitness, and passes any change to the node. It reports whether the caller
// now has messages to send or a sync to start.
func (f *fitness) update(s *node.Status, applied node.Index) (hasActions bool) {
	f.unapplied.Update(applied, s.Applicable, f.ActiveClock)
	finished := f.applyQueue.Finished()
	f.work.update(finished, f.applyQueue.Due(), f.ActiveClock)
	machine, work := f.unapplied.Delay(f.ActiveClock), f.work.stall(finished, f.ActiveClock)
	disk := int64(s.UnsyncedTicks)
	f.delay = max(machine, work, disk)
	if f.unapplied.IsEmpty() && f.work.waiting.IsEmpty() && s.UnsyncedSeq == 0 {
		f.delay = -1
	}
	// Slow queries that delay no command do not justify an election, because the next leader would
	// receive the same queries. A query counts only if it runs so long that it seems to hang.
	if work >= f.Ticks(f.Config.RequestTimeout/2) {
		machine = max(machine, work)
	}
	condition, cause := f.classify(machine, disk)
	isLeader := s.Role == node.Leader
	if f.probation.update(f.ActiveClock, s, f.detectFault(s, cause)) {
		f.Step(&node.ProbeDisk{})
		f.probation.probe, hasActions = f.syncs.Requested(), true
	}
	if !isLeader && f.probation.condition() > condition {
		condition, cause = f.probation.condition(), f.probation.fault.cause()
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

// classify maps the delays of the state machine and the disk, in ticks, to the member's condition
// and the reason for that condition. The first matching case wins. A member is stalled when either
// delay reaches its limit, by default a second, and slow at half of the limit. A leader that is
// only slow keeps the leadership.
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

// detectFault returns the fault that starts or extends a probation (a period in which the member
// should not become the leader), or noFault.
func (f *fitness) detectFault(s *node.Status, cause string) fault {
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
	return noFault
}

func (f *fitness) machineLimit() int64 {
	return machineStallTimeouts * f.ElectionTicks()
}

func (f *fitness) diskLimit() int64 { return f.Ticks(f.Config.DiskStallTimeout) }

// noticeableDelay returns the shortest delay, in ticks, that the member reports to the node.
// Shorter delays do not matter when a stalled leader looks for a faster voter.
func (f *fitness) noticeableDelay() int64 { return max(1, min(f.machineLimit(), f.diskLimit())/4) }

// comparableDelay returns the value for node.Fitness.DelayTicks. If a command is slow on all
// members, a follower that has just finished the command must not seem faster than a leader that is
// still applying it. A follower therefore keeps reporting a past delay for twice the delay's
// length, but for at most peakTimeoutsMax election timeouts.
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
	// A stalled leader chooses its successor by comparing delays. A member with a full disk or a
	// diverged state may have no delay, and would seem fast. Report at least the delay of a stall,
	// which ranks the member below healthy members, but above a member that hangs.
	if cause == causeDiskFull || cause == causeDiverged {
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

// stalls reports whether the disk or the state machine counts as stalled, which includes a full
// disk and a diverged state. It is safe for concurrent use.
func (f *fitness) stalls() (disk, machine bool) {
	cause := f.unfitCause()
	return stallsDisk(cause), cause == causeMachineStalled || cause == causeDiverged
}

func stallsDisk(cause string) bool { return cause == causeDiskStalled || cause == causeDiskFull }

// ticksUntilDue returns the number of ticks until update must run again. A timer is needed because
// a hanging state machine or disk sends no message that would wake the raft actor.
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
