package durable

import (
	"context"
	"time"

	"example.com/raftactor/cluster/internal/durable/store"
	"example.com/raftactor/cluster/internal/durable/wire"
	"example.com/raftactor/internal/engine/hooks"
)

// A turn that is running when its host ends runs again in the next host, and repeats its calls to
// the outside. So before a planned handover, the host brings its turns to an end, in three steps:
//
//  1. It begins no turn for a letter, and waits for the turns that were running and for the
//     callbacks that were pending. Calls go on, so a grain that hangs holds up no caller. So do the
//     grains' own turns (own.go).
//  2. It holds the calls and the events, too, and waits for the turns that have begun meanwhile.
//     Callbacks and other follow-ups may ask for further ones for ever, so they get followUpTime.
//  3. It begins no turn at all, and waits for the commit of all turns.
//
// The callers repeat the held calls at the next host. A turn that has begun Config.Patience ago is
// not waited for, and neither are its callbacks.
//
// A running turn may itself wait for a call. That call is marked (package chain), and is not held.
// But the mark is missing in two cases, so the host now and then releases held calls:
//
//   - The turn uses a pool of goroutines. The host releases the calls of the processes that prepare
//     a handover.
//   - The turn calls a grain that is already waiting for a held call. The host releases the calls
//     of all turns, but only when the second step has taken longer than the first. The first step
//     held no call, so it shows how long the turns take by themselves.
//
// Released calls begin new turns, so the pauses double, until one is long enough for all turns to
// end.

const (
	// stopPause is the time between two looks at a host of a process that stops.
	stopPause = 5 * time.Millisecond
	// firstRelease is the time after which held calls are first released.
	firstRelease = 100 * time.Millisecond
	// followUpTime is the time for which follow-ups go on after the last call of the first step.
	// Callers wait meanwhile, so it is far below their usual timeout.
	followUpTime = time.Second
)

// yielding is the progress of a host towards a handover. The host's lock guards it.
type yielding struct {
	// lasting ends with the preparation: when the host resumes its work, or ends.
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

// holdsCalls reports whether the second step has begun. y may be nil.
func (y *yielding) holdsCalls() bool { return y != nil && !y.heldSince.IsZero() }

// allows reports whether a call may have its turn. y may be nil.
func (y *yielding) allows(c *call) bool {
	return !y.holdsCalls() || y.quietSince.IsZero() && (c.isReleased || c.isMarked())
}

// allowsFollowUps reports whether a follow-up of a grain may have its turn. y may be nil.
func (y *yielding) allowsFollowUps(g *grain) bool {
	if !y.holdsCalls() {
		return true
	}
	now := time.Now()
	// Grains whose timers call each other would renew their extensions again and again.
	isExtended := now.Before(y.extensions[g]) && now.Sub(y.followUpsUntil) < followUpTime
	return y.quietSince.IsZero() && (now.Before(y.followUpsUntil) || isExtended)
}

func (h *host) followUpDeadline() time.Time {
	return time.Now().Add(min(followUpTime, h.service.Patience/2))
}

// extendFollowUps gives a call that has run in the second step the time for its follow-ups. Other
// grains get no more time, or a timer whose turns make calls would prolong the step for ever.
func (h *host) extendFollowUps(g *grain) {
	if h.yielding.holdsCalls() {
		h.yielding.extensions[g] = h.followUpDeadline()
	}
}

// A machine is the table of a partition, and a [hooks.Yielder] for its host.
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
	m.slot.isYielding.Store(true)
	h := m.slot.host.Load()
	return h == nil || h.prepareToYield()
}

// Resume implements [hooks.Yielder].
func (m machine) Resume() {
	m.slot.isYielding.Store(false)
	h := m.slot.host.Load()
	if h == nil {
		return
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if m.slot.isStopping.Load() {
		return
	}
	h.endYielding()
	for _, g := range h.grains {
		h.schedule(g)
	}
	h.pending.Wake()
}

// Stop lets the running turns of a partition commit, and has no later one begin in this process.
func (s *Service) Stop(ctx context.Context, partition int) {
	slot := &s.slots[partition]
	slot.isStopping.Store(true)
	for ctx.Err() == nil && !(machine{slot: slot}).PrepareToYield() {
		time.Sleep(stopPause)
	}
}

// publish makes a new host that of its slot. The handover may have begun without a host, and then
// does not wait for this one.
func (h *host) publish(s *slot) {
	h.mu.Lock()
	defer h.mu.Unlock()
	s.host.Store(h)
	if s.isStopping.Load() || s.isYielding.Load() {
		h.continueYielding()
	}
}

// prepareToYield takes the next steps, and reports whether all are done.
func (h *host) prepareToYield() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return h.continueYielding()
}

// continueYielding is called with mu held.
func (h *host) continueYielding() bool {
	if h.running.Err() != nil {
		return true
	}
	if h.yielding == nil {
		lasting, end := context.WithCancel(context.Background())
		h.yielding = &yielding{
			lasting: lasting, end: end, lastTurn: h.lastTurn, since: time.Now(),
			extensions: map[*grain]time.Time{},
		}
		h.service.Chains.Handovers.Add(1)
		h.service.Chains.InFirstStep.Add(1)
		h.pending.ClearBegan() // a planned handover must not count as a crash
	}
	y := h.yielding
	if y.heldSince.IsZero() {
		if h.hasWorkThrough(y.lastTurn) {
			return false
		}
		y.heldSince, y.lastTurn = time.Now(), h.lastTurn
		h.service.Chains.InFirstStep.Add(-1)
	}
	if y.quietSince.IsZero() {
		if y.followUpsUntil.IsZero() || h.hasCallThrough(y.lastTurn) {
			y.followUpsUntil = h.followUpDeadline()
		}
		// Nested calls of other partitions could keep this one busy for ever.
		if h.hasWorkThrough(h.lastTurn) && time.Since(y.heldSince) < 3*h.service.Patience/2 {
			h.releaseCalls()
			return false
		}
		y.quietSince, y.isCommitted = time.Now(), h.pending.IsEmpty()
		if !y.isCommitted {
			h.pending.AfterCommit(func() {
				h.mu.Lock()
				defer h.mu.Unlock()
				y.isCommitted = true
			})
		}
	}
	return y.isCommitted || time.Since(y.quietSince) >= h.service.Patience/3
}

// releaseCalls releases the held calls for which a turn may be waiting, if that is due. It does so
// only while their turns can still have the time of Patience.
func (h *host) releaseCalls() {
	y := h.yielding
	held := time.Since(y.heldSince)
	last := h.service.Patience / 2
	if held < min(2*y.releasedAfter+firstRelease, last) || y.releasedAfter >= last {
		return
	}
	y.releasedAfter = held
	// The turns of further chains may need a later release themselves.
	isOverdue := held > min(y.heldSince.Sub(y.since), last/2) && held < last
	for _, c := range h.calls {
		mayBeAwaited := c.origin == wire.Call_YIELDING_PROCESS ||
			c.origin == wire.Call_OTHER_TURN && isOverdue
		if mayBeAwaited && !c.isReleased {
			c.isReleased = true
			h.schedule(h.grain(receiverOf(c.Letter)))
		}
	}
}

// hasWorkThrough reports whether an awaited turn runs, or has a callback that may still run.
func (h *host) hasWorkThrough(last uint32) bool {
	for _, t := range h.turns {
		if h.isAwaited(t, last) {
			return true
		}
	}
	for t := range h.callbacks {
		if h.yielding.allowsFollowUps(t.grain) && h.isAwaited(t, last) {
			return true
		}
	}
	return false
}

// hasCallThrough reports whether the awaited turn of a call runs.
func (h *host) hasCallThrough(last uint32) bool {
	for _, t := range h.turns {
		if t.call != nil && h.isAwaited(t, last) {
			return true
		}
	}
	return false
}

// isAwaited reports whether a turn is among those up to a number, and is not stuck.
func (h *host) isAwaited(t *turn, last uint32) bool {
	return int32(t.number-last) <= 0 && time.Since(t.began) < h.service.Patience
}

// endYielding is called with mu held.
func (h *host) endYielding() {
	if h.yielding == nil {
		return
	}
	if !h.yielding.holdsCalls() {
		h.service.Chains.InFirstStep.Add(-1)
	}
	h.service.Chains.Handovers.Add(-1)
	h.yielding.end()
	h.yielding = nil
}
