package durable

import (
	"context"
	"time"

	"example.com/raftactor/cluster/internal/durable/store"
	"example.com/raftactor/cluster/internal/durable/wire"
	"example.com/raftactor/internal/engine/hooks"
)

// A turn that is running when its leader ends runs again in the next leader, and repeats its calls
// to the outside. So before a planned handover, the leader brings its turns to an end, in three
// steps:
//
//  1. It begins no turn for a letter, and waits for the turns that were running and for the
//     callbacks that were pending. Calls go on, so a grain that hangs holds up no caller. So do the
//     grains' own turns (own.go).
//  2. It holds the calls and the events, too, and waits for the turns that have begun meanwhile.
//     Callbacks and other follow-ups may ask for further ones for ever, so they get followUpTime.
//  3. It begins no turn at all, and waits for the commit of all turns.
//
// The callers repeat the held calls at the next leader. A turn that has begun Config.Patience ago
// is not waited for, and neither are its callbacks.
//
// A running turn may itself wait for a call. That call is marked (package chain), and is not held.
// But the mark is missing in two cases, so the leader now and then releases held calls:
//
//   - The turn uses a pool of goroutines. The leader releases the calls of the processes that
//     prepare a handover.
//   - The turn calls a grain that is already waiting for a held call. The leader releases the calls
//     of all turns, but only when the second step has taken longer than the first. The first step
//     held no call, so it shows how long the turns take by themselves.
//
// Released calls begin new turns, so the pauses double, until one is long enough for all turns to
// end.

const (
	// stopPause is the time between two looks at a leader of a process that stops.
	stopPause = 5 * time.Millisecond
	// firstRelease is the time after which held calls are first released.
	firstRelease = 100 * time.Millisecond
	// followUpTime is the time for which follow-ups go on after the last call of the first step.
	// Callers wait meanwhile, so it is far below their usual timeout.
	followUpTime = time.Second
)

// handover is the progress of a leader towards a handover. The leader's lock guards it.
type handover struct {
	// lasting ends with the preparation: when the leader resumes its work, or ends.
	lasting context.Context
	end     context.CancelFunc
	// lastTurn is the last one that has begun before the first step, and later before the second.
	lastTurn uint32
	// since, heldSince and quietSince are the beginnings of the three steps, or zero.
	since, heldSince, quietSince time.Time
	// followUpsUntil is the time from which follow-ups are held, or zero in the first step.
	followUpsUntil time.Time
	// extensions has a later time for each grain that has had a call in the second step.
	extensions map[*grain]time.Time
	// releasedAfter is the time from heldSince to the last release.
	releasedAfter time.Duration
	isCommitted   bool
}

// holdsCalls reports whether the second step has begun. h may be nil.
func (h *handover) holdsCalls() bool { return h != nil && !h.heldSince.IsZero() }

// allows reports whether a call may have its turn. h may be nil.
func (h *handover) allows(c *call) bool {
	return !h.holdsCalls() || h.quietSince.IsZero() && (c.isReleased || c.isMarked())
}

// allowsFollowUps reports whether a follow-up of a grain may have its turn. h may be nil.
func (h *handover) allowsFollowUps(g *grain) bool {
	if !h.holdsCalls() {
		return true
	}
	now := time.Now()
	// Grains whose timers call each other would renew their extensions again and again.
	isExtended := now.Before(h.extensions[g]) && now.Sub(h.followUpsUntil) < followUpTime
	return h.quietSince.IsZero() && (now.Before(h.followUpsUntil) || isExtended)
}

func (pl *partitionLeader) followUpDeadline() time.Time {
	return time.Now().Add(min(followUpTime, pl.service.Patience/2))
}

// extendFollowUps gives a call that has run in the second step the time for its follow-ups. Other
// grains get no more time, or a timer whose turns make calls would prolong the step for ever.
func (pl *partitionLeader) extendFollowUps(g *grain) {
	if pl.handover.holdsCalls() {
		pl.handover.extensions[g] = pl.followUpDeadline()
	}
}

// A machine is the table of a partition, and a [hooks.Yielder] for its leader.
type machine struct {
	*store.Table
	slot *slot
	// setScratch is nil if the states stay in memory.
	setScratch func(hooks.Scratch)
}

var _ hooks.Provider = machine{}

// SetHooks implements [hooks.Provider].
func (m machine) SetHooks(h *hooks.Machine) { h.Yielder, h.SetScratch = m, m.setScratch }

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

// Stop lets the running turns of a partition commit, and has no later one begin in this process.
func (s *Service) Stop(ctx context.Context, partition int) {
	slot := &s.slots[partition]
	slot.isStopping.Store(true)
	for ctx.Err() == nil && !(machine{slot: slot}).PrepareToYield() {
		time.Sleep(stopPause)
	}
}

// publish makes a new leader that of its slot. The handover may have begun without a leader, and
// then does not wait for this one.
func (pl *partitionLeader) publish(s *slot) {
	pl.mu.Lock()
	defer pl.mu.Unlock()
	s.leader.Store(pl)
	if s.isStopping.Load() || s.isHandingOver.Load() {
		pl.continueHandover()
	}
}

// prepareHandover takes the next steps, and reports whether all are done.
func (pl *partitionLeader) prepareHandover() bool {
	pl.mu.Lock()
	defer pl.mu.Unlock()
	return pl.continueHandover()
}

// continueHandover is called with mu held.
func (pl *partitionLeader) continueHandover() bool {
	if pl.running.Err() != nil {
		return true
	}
	if pl.handover == nil {
		lasting, end := context.WithCancel(context.Background())
		pl.handover = &handover{
			lasting: lasting, end: end, lastTurn: pl.lastTurn, since: time.Now(),
			extensions: map[*grain]time.Time{},
		}
		pl.service.Chains.Handovers.Add(1)
		pl.service.Chains.InFirstStep.Add(1)
		pl.pending.ClearBegan() // a planned handover must not count as a crash
	}
	h := pl.handover
	if h.heldSince.IsZero() {
		if pl.hasWorkThrough(h.lastTurn) {
			return false
		}
		h.heldSince, h.lastTurn = time.Now(), pl.lastTurn
		pl.service.Chains.InFirstStep.Add(-1)
	}
	if h.quietSince.IsZero() {
		if h.followUpsUntil.IsZero() || pl.hasCallThrough(h.lastTurn) {
			h.followUpsUntil = pl.followUpDeadline()
		}
		// Nested calls of other partitions could keep this one busy for ever.
		if pl.hasWorkThrough(pl.lastTurn) && time.Since(h.heldSince) < 3*pl.service.Patience/2 {
			pl.releaseCalls()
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

// releaseCalls releases the held calls for which a turn may be waiting, if that is due. It does so
// only while their turns can still have the time of Patience.
func (pl *partitionLeader) releaseCalls() {
	h := pl.handover
	held := time.Since(h.heldSince)
	last := pl.service.Patience / 2
	if held < min(2*h.releasedAfter+firstRelease, last) || h.releasedAfter >= last {
		return
	}
	h.releasedAfter = held
	// The turns of further chains may need a later release themselves.
	isOverdue := held > min(h.heldSince.Sub(h.since), last/2) && held < last
	for _, c := range pl.calls {
		mayBeAwaited := c.origin == wire.Call_YIELDING_PROCESS ||
			c.origin == wire.Call_OTHER_TURN && isOverdue
		if mayBeAwaited && !c.isReleased {
			c.isReleased = true
			pl.schedule(pl.grain(receiverOf(c.Letter)))
		}
	}
}

// hasWorkThrough reports whether an awaited turn runs, or has a callback that may still run.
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

// hasCallThrough reports whether the awaited turn of a call runs.
func (pl *partitionLeader) hasCallThrough(last uint32) bool {
	for _, t := range pl.turns {
		if t.call != nil && pl.isAwaited(t, last) {
			return true
		}
	}
	return false
}

// isAwaited reports whether a turn is among those up to a number, and is not stuck.
func (pl *partitionLeader) isAwaited(t *turn, last uint32) bool {
	return int32(t.number-last) <= 0 && time.Since(t.began) < pl.service.Patience
}

// endHandover is called with mu held.
func (pl *partitionLeader) endHandover() {
	if pl.handover == nil {
		return
	}
	if !pl.handover.holdsCalls() {
		pl.service.Chains.InFirstStep.Add(-1)
	}
	pl.service.Chains.Handovers.Add(-1)
	pl.handover.end()
	pl.handover = nil
}
