package durable

import (
	"context"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/cluster/internal/durable/store"
	"example.com/raftactor/cluster/internal/durable/wire"
	"example.com/raftactor/internal/contract/hooks"
)

// If a turn is running when its leader stops, the next leader runs it again, which repeats its
// calls to external systems. So before a planned handover, the leader drains its turns in three
// steps:
//
//  1. It stops starting letters, and waits for the turns that were running and the callbacks that
//     were pending. Calls continue, so a grain that hangs delays no other grain's callers. The
//     grains' own messages (own.go) continue, too.
//  2. It also holds calls and events, and waits for the turns that have begun meanwhile. Callbacks
//     and other follow-ups could trigger each other forever, so they may run only for followUpTime.
//  3. It starts no more calls, letters or follow-ups, and waits until all turns are committed.
//
// The callers retry the held calls at the next leader. The handover does not wait for a turn that
// began more than Config.Patience ago, nor for that turn's callbacks.
//
// Step 2 lasts at most holdMax, because callers wait. If turns are still running then, the handover
// returns to step 1: it runs the held calls, waits for the slow turns, and tries again. The
// partitions of a process return together, or the calls that one of them lets run would keep the
// others busy in turn.
//
// If slow calls keep coming, no attempt succeeds: see overdue.go. After 2.5 times Patience, the
// handover gives up the running turns.
//
// A running turn may itself wait for a call. That call is marked (package chain), and is not held.
// The mark is missing if the turn calls through a pool of goroutines, so step 2 begins with a few
// releases of the calls from processes that are preparing a handover. It is also missing if the
// turn calls a grain that is already waiting for a held call. That attempt fails, and the grain
// marks its calls in the next one (recordDelay).

const (
	// stopPause is the interval at which Service.Stop polls the handover.
	stopPause = 5 * time.Millisecond
	// holdMax leaves a call half of Proto.Cluster's default timeout.
	holdMax = 2500 * time.Millisecond
	// firstRelease is the time after which step 2 first releases calls.
	firstRelease = 100 * time.Millisecond
	// followUpTime is how long follow-ups (a grain's own messages, see own.go) may still run after the
	// last call from step 1 has ended. Callers wait meanwhile, so it is far below their usual timeout.
	followUpTime = time.Second
)

// A handover tracks a leader's progress through the three steps. The leader's lock guards it.
type handover struct {
	// since is the beginning of the first attempt. heldSince and quietSince are the beginnings of
	// steps 2 and 3, or zero.
	since, heldSince, quietSince time.Time
	// returnedAt is the time of the last return to step 1, and heldUntil that of the next one.
	returnedAt, heldUntil time.Time
	// holding is canceled when step 2 or 3 ends, and is nil in step 1.
	holding context.Context
	endHold context.CancelFunc
	// lastTurn is the number of the last turn that began before the first attempt. In steps 2 and 3,
	// it is the last turn that began before step 2.
	lastTurn uint32
	// followUpsUntil is the time from which follow-ups are held, or zero in the first step.
	followUpsUntil time.Time
	// extensions contains a later deadline for the follow-ups of each grain that has run a call in
	// step 2.
	extensions map[*grain]time.Time
	// releasedAfter is the time from heldSince to the last release.
	releasedAfter time.Duration
	history       callHistory
	isCommitted   bool
}

// holdsCalls reports whether the second step has begun. h may be nil.
func (h *handover) holdsCalls() bool { return h != nil && !h.heldSince.IsZero() }

// holdTime returns the longest duration of step 2, unless the handover is overdue.
func (s *Service) holdTime() time.Duration { return min(holdMax, s.Patience/4) }

// nextReturn returns the time at which the partitions of this process that are in step 2 return to
// step 1.
func (s *Service) nextReturn() time.Time {
	for {
		next := s.returnAt.Load()
		if next != nil && time.Until(*next) > 0 {
			return *next
		}
		s.returnAt.CompareAndSwap(next, new(time.Now().Add(s.holdTime())))
	}
}

// allows reports whether a call may have its turn.
func (pl *partitionLeader) allows(c *call) bool {
	h := pl.handover
	return h == nil ||
		h.quietSince.IsZero() && (c.isMarked() || (!h.holdsCalls() || c.isReleased) && !pl.defers(c))
}

// allowsFollowUps reports whether a follow-up of a grain may have its turn. h may be nil.
func (h *handover) allowsFollowUps(g *grain) bool {
	if !h.holdsCalls() {
		return true
	}
	now := time.Now()
	// Limit the extensions, or grains whose timers call each other would renew them forever.
	isExtended := now.Before(h.extensions[g]) && now.Sub(h.followUpsUntil) < followUpTime
	return h.quietSince.IsZero() && (now.Before(h.followUpsUntil) || isExtended)
}

func (pl *partitionLeader) followUpDeadline() time.Time {
	return time.Now().Add(min(followUpTime, pl.service.Patience/2))
}

// recordCall is called at the end of a call's turn. In step 2, it extends the follow-up deadline of
// the call's grain. Other grains get no extension, or a timer whose turns make calls would prolong
// the step forever.
func (pl *partitionLeader) recordCall(t *turn) {
	h := pl.handover
	if h == nil {
		return
	}
	if h.holdsCalls() {
		h.extensions[t.grain] = pl.followUpDeadline()
	}
	pl.recordDuration(t)
}

// A machine is the table of a partition, and a [hooks.Yielder] for its leader.
type machine struct {
	*store.Table
	service *Service
	slot    *slot
	// setScratch is nil if the states stay in memory.
	setScratch func(hooks.Scratch)
}

var _ hooks.Provider = machine{}

// SetHooks implements [hooks.Provider].
func (m machine) SetHooks(h *hooks.Machine) {
	h.Yielder, h.SetScratch, h.HasCPUBoundViews = m, m.setScratch, true
	h.Notes = m.service.notes
	h.SetIsRecentGroup = func(isRecent func() bool) { m.slot.isRecentGroup.Store(&isRecent) }
}

// Apply implements [raft.Machine].
func (m machine) Apply(c raft.Command) ([]byte, error) {
	defer m.service.countApplied(int64(len(c.Data)))
	return m.Table.Apply(c)
}

// PrepareToYield implements [hooks.Yielder].
func (m machine) PrepareToYield() (isReady bool) {
	m.slot.isHandingOver.Store(true)
	pl := m.slot.leader.Load()
	return pl == nil || pl.prepareHandover()
}

// Resume implements [hooks.Yielder].
func (m machine) Resume() {
	m.slot.isHandingOver.Store(false)
	pl := m.slot.leader.Load()
	if pl == nil {
		return
	}
	pl.mu.Lock()
	defer pl.mu.Unlock()
	if m.slot.isStopping.Load() {
		return
	}
	pl.endHandover()
	for _, g := range pl.grains {
		pl.schedule(g)
	}
	pl.pending.Wake()
}

// Stop prepares a final handover of a partition, for a shutdown. It waits until the running turns
// are committed, the handover times out, or ctx ends.
func (s *Service) Stop(ctx context.Context, partition int) {
	slot := &s.slots[partition]
	slot.isStopping.Store(true)
	for ctx.Err() == nil && !(machine{slot: slot}).PrepareToYield() {
		time.Sleep(stopPause)
	}
}

// publish stores a new leader in its slot. A handover that began while the slot was empty does not
// wait for this leader, so the leader then starts draining at once.
func (pl *partitionLeader) publish(s *slot) {
	pl.mu.Lock()
	defer pl.mu.Unlock()
	s.leader.Store(pl)
	if s.isStopping.Load() || s.isHandingOver.Load() {
		pl.continueHandover()
	}
}

// prepareHandover advances the handover, and reports whether it has completed all steps.
func (pl *partitionLeader) prepareHandover() bool {
	pl.mu.Lock()
	defer pl.mu.Unlock()
	return pl.continueHandover()
}

// continueHandover is prepareHandover for a caller that holds mu.
func (pl *partitionLeader) continueHandover() bool {
	if pl.running.Err() != nil {
		return true
	}
	if pl.handover == nil {
		pl.handover = &handover{lastTurn: pl.lastTurn, since: time.Now(), history: newCallHistory()}
		pl.service.Chains.Handovers.Add(1)
		pl.service.Chains.InFirstStep.Add(1)
		pl.pending.ClearBegan() // a planned handover must not count as a crash
	}
	h := pl.handover
	lastAttempt := h.since.Add(5*pl.service.Patience/2 - pl.holdTime())
	if !h.holdsCalls() {
		if time.Now().Before(lastAttempt) && pl.continueFirstStep() {
			return false
		}
		pl.beginHold(lastAttempt)
	}
	if h.quietSince.IsZero() {
		if h.followUpsUntil.IsZero() || pl.hasCallThrough(h.lastTurn) {
			h.followUpsUntil = pl.followUpDeadline()
		}
		switch {
		case !pl.hasWorkThrough(pl.lastTurn):
		case time.Now().Before(h.heldUntil):
			pl.releaseCalls()
			return false
		case h.heldSince.Before(lastAttempt):
			pl.returnToFirstStep()
			return false
		}
		h.quietSince, h.isCommitted = time.Now(), pl.pending.IsEmpty()
		if !h.isCommitted {
			pl.pending.AfterCommit(func() {
				pl.mu.Lock()
				defer pl.mu.Unlock()
				h.isCommitted = true
			})
		}
	}
	return h.isCommitted || time.Since(h.quietSince) >= pl.service.Patience/3
}

// continueFirstStep reports whether step 1 has to go on.
func (pl *partitionLeader) continueFirstStep() bool {
	h := pl.handover
	if pl.isOverdue() { // a deferred call may have run short of time
		pl.scheduleCalls()
	}
	for _, t := range pl.turns {
		if time.Since(t.began) >= pl.holdTime() && pl.isAwaited(t, pl.lastTurn) {
			h.history.recordSlow(t.grain)
			return true
		}
	}
	if h.returnedAt.IsZero() {
		return pl.hasWorkThrough(h.lastTurn)
	}
	// Let the backlog drain, so that no call waits for two attempts.
	return time.Since(h.returnedAt) < pl.service.holdTime()/2
}

// beginHold begins step 2. An extended attempt, or one from the time lastAttempt on, gets its whole
// time.
func (pl *partitionLeader) beginHold(lastAttempt time.Time) {
	h := pl.handover
	h.heldSince, h.heldUntil, h.lastTurn = time.Now(), pl.service.nextReturn(), pl.lastTurn
	if pl.holdTime() > pl.service.holdTime() || !h.heldSince.Before(lastAttempt) {
		h.heldUntil = h.heldSince.Add(pl.holdTime())
	}
	h.holding, h.endHold = context.WithCancel(context.Background())
	h.followUpsUntil, h.extensions, h.releasedAfter = time.Time{}, map[*grain]time.Time{}, 0
	pl.service.Chains.InFirstStep.Add(-1)
}

// returnToFirstStep ends an attempt that has failed. The held calls run even if the next attempt
// begins before their grains have time for them.
func (pl *partitionLeader) returnToFirstStep() {
	h := pl.handover
	h.endHold()
	h.heldSince, h.returnedAt, h.holding = time.Time{}, h.heldUntil, nil
	pl.service.Chains.InFirstStep.Add(1)
	for _, c := range pl.calls {
		c.isReleased = true
	}
	pl.scheduleCalls()
}

// releaseCalls releases some held calls, if that is due. In the first half of step 2, these are the
// calls that a turn may have made through a pool of goroutines. Released calls start new turns, so
// the interval doubles. An extended step 2 also releases the calls of quick grains once.
func (pl *partitionLeader) releaseCalls() {
	h, usual := pl.handover, pl.service.holdTime()
	held := time.Since(h.heldSince)
	isEarly := held >= 2*h.releasedAfter+firstRelease && held <= usual/2
	if !isEarly && (held < usual || h.releasedAfter >= usual) {
		return
	}
	h.releasedAfter = held
	for _, c := range pl.calls {
		if isEarly && c.origin == wire.Call_YIELDING_PROCESS || !isEarly && pl.isOfQuickGrain(c) {
			c.isReleased = true
		}
	}
	pl.scheduleCalls()
}

func (pl *partitionLeader) scheduleCalls() {
	for _, c := range pl.calls {
		pl.schedule(pl.grain(receiverOf(c.Letter)))
	}
}

// hasWorkThrough reports whether the handover still has to wait for a turn with a number up to
// last: the turn is running, or has a callback that may still run. Stuck turns do not count.
func (pl *partitionLeader) hasWorkThrough(last uint32) bool {
	for _, t := range pl.turns {
		if pl.isAwaited(t, last) {
			return true
		}
	}
	for t := range pl.callbacks {
		if pl.handover.allowsFollowUps(t.grain) && pl.isAwaited(t, last) {
			return true
		}
	}
	return false
}

// hasCallThrough reports whether a turn with a number up to last is running a call, and is not
// stuck.
func (pl *partitionLeader) hasCallThrough(last uint32) bool {
	for _, t := range pl.turns {
		if t.call != nil && pl.isAwaited(t, last) {
			return true
		}
	}
	return false
}

// isAwaited reports whether a turn began no later than turn number last, and is not stuck.
func (pl *partitionLeader) isAwaited(t *turn, last uint32) bool {
	return int32(t.number-last) <= 0 && time.Since(t.began) < pl.service.Patience
}

// endHandover ends the handover, if there is one. The caller holds mu.
func (pl *partitionLeader) endHandover() {
	if pl.handover == nil {
		return
	}
	if pl.handover.holdsCalls() {
		pl.handover.endHold()
	} else {
		pl.service.Chains.InFirstStep.Add(-1)
	}
	pl.service.Chains.Handovers.Add(-1)
	pl.handover = nil
}
