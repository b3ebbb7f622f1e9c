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
// A running turn may itself wait for a call. That call is marked (package chain), and is not held.
// But the mark is missing in two cases, so the leader periodically releases held calls:
//
//   - The turn calls through a pool of goroutines. For this case, the leader releases the calls
//     from processes that are preparing a handover.
//   - The turn calls a grain that is already waiting for a held call. For this case, the leader
//     releases the calls from all turns, but only once step 2 has taken longer than step 1. Step 1
//     held no calls, so it shows how long the turns take when nothing blocks them.
//
// Released calls start new turns, so the interval between releases doubles, until it is long enough
// for all turns to end.

const (
	// stopPause is the interval at which Service.Stop polls the handover.
	stopPause = 5 * time.Millisecond
	// firstRelease is the time after which held calls are first released.
	firstRelease = 100 * time.Millisecond
	// followUpTime is how long follow-ups (a grain's own messages, see own.go) may still run after the
	// last call from step 1 has ended. Callers wait meanwhile, so it is far below their usual timeout.
	followUpTime = time.Second
)

// A handover tracks a leader's progress through the three steps. The leader's lock guards it.
type handover struct {
	// lasting is canceled when the handover ends, because the leader resumes its work or stops.
	lasting context.Context
	end     context.CancelFunc
	// lastTurn is the number of the last turn that began before step 1. From step 2 on, it is the
	// last turn that began before step 2.
	lastTurn uint32
	// since, heldSince and quietSince are the beginnings of the three steps, or zero.
	since, heldSince, quietSince time.Time
	// followUpsUntil is the time from which follow-ups are held, or zero in the first step.
	followUpsUntil time.Time
	// extensions contains a later deadline for the follow-ups of each grain that has run a call in
	// step 2.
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
	// Limit the extensions, or grains whose timers call each other would renew them forever.
	isExtended := now.Before(h.extensions[g]) && now.Sub(h.followUpsUntil) < followUpTime
	return h.quietSince.IsZero() && (now.Before(h.followUpsUntil) || isExtended)
}

func (pl *partitionLeader) followUpDeadline() time.Time {
	return time.Now().Add(min(followUpTime, pl.service.Patience/2))
}

// extendFollowUps extends the follow-up deadline of a grain that has run a call in step 2. Other
// grains get no extension, or a timer whose turns make calls would prolong the step forever.
func (pl *partitionLeader) extendFollowUps(g *grain) {
	if pl.handover.holdsCalls() {
		pl.handover.extensions[g] = pl.followUpDeadline()
	}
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
		// The wait is limited, because nested calls from other partitions could keep this partition
		// busy forever.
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

// releaseCalls releases the held calls that a turn may be waiting for, if a release is due. The
// last release is at half of Patience, so that the released turns still get a full Patience before
// step 2 times out.
func (pl *partitionLeader) releaseCalls() {
	h := pl.handover
	held := time.Since(h.heldSince)
	last := pl.service.Patience / 2
	if held < min(2*h.releasedAfter+firstRelease, last) || h.releasedAfter >= last {
		return
	}
	h.releasedAfter = held
	// The last release skips calls from unmarked turns. They may start further call chains, which
	// could need a later release.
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
	if !pl.handover.holdsCalls() {
		pl.service.Chains.InFirstStep.Add(-1)
	}
	pl.service.Chains.Handovers.Add(-1)
	pl.handover.end()
	pl.handover = nil
}
