package durable

import (
	"cmp"
	"container/list"
	"context"
	"slices"
	"sync/atomic"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/cluster/internal/durable/store"
	"example.com/raftactor/cluster/internal/durable/wire"
)

// With states on disk, the states of all grains do not fit into memory. So the active grains of a
// process have a budget of their own. Beyond three eighths of it, the grains that have been idle
// for the longest time are stopped. A grain that finds no space waits for its start.
//
// Active grains may be waiting for a call to a grain that is not active. So that this grain can
// start, each priority may fill a larger part of the budget than the one below it.

const (
	// The budget is the memory limit divided by activeDivisor. A process without a limit counts as
	// having assumedLimitBytes.
	activeDivisor, assumedLimitBytes = 4, 4 << 30
	// stateCopies is the memory of an active grain in relation to its encoded state: the decoded
	// state, its last encoding, and the next one.
	stateCopies = 3
)

// A priority is that of a grain's most urgent work. Zero means none.
type priority uint8

const (
	forLetter priority = iota + 1
	forCall
	// forNestedCall is for a call from a turn. A caller tells that only when it repeats the call.
	forNestedCall
)

// activeBudget counts the memory of a process's active grains. It is safe for concurrent use.
type activeBudget struct {
	// bytes is the size of the budget. used includes stopping, the part of the evicted grains.
	bytes, used, stopping atomic.Int64
	// woken wakes the goroutine of limitActivations.
	woken chan struct{}
}

func (b *activeBudget) setLimit(memoryLimit int64) {
	b.bytes.Store(cmp.Or(memoryLimit, assumedLimitBytes) / activeDivisor)
}

// hasSpace reports whether less is used than half, three quarters or all of the budget.
func (b *activeBudget) hasSpace(p priority) bool {
	return b.used.Load() < b.bytes.Load()/4*int64(p+1)
}

func (b *activeBudget) needsEviction() bool {
	return b.used.Load()-b.stopping.Load() > b.bytes.Load()/8*3
}

func (b *activeBudget) wake() {
	select {
	case b.woken <- struct{}{}:
	default:
	}
}

// residents is a partition's part in the activeBudget. The leader's lock guards it, and is held in
// all methods of the leader in this file, except for startOrEvict.
type residents struct {
	// idle has the activations without a turn. The first one has been idle for the longest time.
	idle list.List
	// waiting has the grains that wait for their start, in order. An entry is outdated unless the
	// grain's awaitedStart has its priority.
	waiting [forNestedCall + 1][]*grain
}

// A charge is the part of an activation in the activeBudget. The leader's lock guards it.
type charge struct {
	bytes int64
	// idle is nil unless the activation is in that list.
	idle *list.Element
	// isEstimate: the grain is new, and has not had its first message.
	isEstimate, isEvicted bool
}

// limitActivations starts and evicts the grains of all partitions in turn, until ctx ends.
func (s *Service) limitActivations(ctx context.Context) {
	for next := 0; ; {
		select {
		case <-s.active.woken:
		case <-ctx.Done():
			return
		}
		for unchanged := 0; unchanged < len(s.slots); unchanged++ {
			if pl := s.leaderOf(next); pl != nil && pl.startOrEvict() {
				unchanged = -1
			}
			next = (next + 1) % len(s.slots)
		}
	}
}

// startOrEvict reports whether it has started or evicted a grain.
func (pl *partitionLeader) startOrEvict() bool {
	pl.mu.Lock()
	defer pl.mu.Unlock()
	hasEvicted := pl.service.active.needsEviction() && pl.evict()
	return pl.startWaiting() || hasEvicted
}

func (pl *partitionLeader) evict() bool {
	for first := pl.residents.idle.Front(); first != nil; first = pl.residents.idle.Front() {
		a := first.Value.(*activation)
		pl.markBusy(a)
		if len(a.grain.calls) == 0 && a.grain.admission < admitted {
			a.charge.isEvicted = true
			pl.service.active.stopping.Add(a.charge.bytes)
			a.mailbox.PostSystemMessage(&actor.Stop{})
			return true
		}
	}
	return false
}

func (pl *partitionLeader) startWaiting() bool {
	for p := forNestedCall; p >= forLetter; p-- {
		for line := &pl.residents.waiting[p]; len(*line) > 0 && pl.hasSpaceToStart(p); {
			g := (*line)[0]
			(*line)[0], *line = nil, (*line)[1:]
			if g.awaitedStart == p {
				g.awaitedStart, g.mayStart = 0, true
				pl.schedule(g)
				g.mayStart = false
				return true
			}
		}
	}
	return false
}

// hasSpaceToStart also waits for the commits, because the state of a stopped grain stays in memory
// until then.
func (pl *partitionLeader) hasSpaceToStart(p priority) bool {
	return pl.service.active.hasSpace(p) && !pl.pending.IsBacklogged()
}

// mustWaitToStart reports whether a grain with work cannot start now, and then lines it up.
func (pl *partitionLeader) mustWaitToStart(g *grain) bool {
	if !pl.service.StatesOnDisk || g.mayStart {
		return false
	}
	p := g.priority()
	line := &pl.residents.waiting[p]
	if len(*line) == 0 && pl.hasSpaceToStart(p) {
		g.awaitedStart = 0
		return false
	}
	if g.awaitedStart != p {
		g.awaitedStart, *line = p, append(*line, g)
		pl.service.active.wake()
	}
	return true
}

func (g *grain) priority() priority {
	isNested := func(c *call) bool { return c.origin != wire.Call_ORIGIN_UNSPECIFIED }
	switch {
	case slices.ContainsFunc(g.calls, isNested):
		return forNestedCall
	case len(g.calls) > 0:
		return forCall
	}
	return forLetter
}

// wakeForWaiting follows a commit.
func (pl *partitionLeader) wakeForWaiting() {
	hasGrains := func(line []*grain) bool { return len(line) > 0 }
	if slices.ContainsFunc(pl.residents.waiting[:], hasGrains) {
		pl.service.active.wake()
	}
}

// chargeStart counts a new activation. The state of a new grain is expected to be like the recent
// ones of its kind, or, before the first of these, as large as possible.
func (pl *partitionLeader) chargeStart(a *activation) {
	if !pl.service.StatesOnDisk {
		return
	}
	stateBytes := int64(pl.pending.StateBytes(a.grain.stateKey))
	if k := pl.service.kinds[a.grain.Kind]; stateBytes == 0 && k != nil {
		stateBytes, a.charge.isEstimate = cmp.Or(k.firstStateBytes.Load(), store.TurnBytesMax), true
	}
	pl.setCharge(a, activationBytes+stateCopies*stateBytes)
}

// markIdle follows each turn, and each look for work that finds none. The goroutine of the
// activation's mailbox calls it.
func (pl *partitionLeader) markIdle(a *activation) {
	c := &a.charge
	if c.bytes == 0 || c.isEvicted {
		return
	}
	if c.isEstimate && a.hasWorked {
		recent := &pl.service.kinds[a.grain.Kind].firstStateBytes
		recent.Store(max(int64(a.storedBytes), recent.Load()/16*15, 1))
		c.isEstimate = false
	}
	if c.idle == nil {
		c.idle = pl.residents.idle.PushBack(a)
	}
	if c.isEstimate {
		pl.setCharge(a, c.bytes)
	} else {
		pl.setCharge(a, activationBytes+stateCopies*int64(a.storedBytes))
	}
}

func (pl *partitionLeader) markBusy(a *activation) {
	if a != nil && a.charge.idle != nil {
		pl.residents.idle.Remove(a.charge.idle)
		a.charge.idle = nil
	}
}

// discharge ends the charge of an activation, if it has one.
func (pl *partitionLeader) discharge(a *activation) {
	if a.charge.bytes == 0 {
		return
	}
	pl.markBusy(a)
	if a.charge.isEvicted {
		pl.service.active.stopping.Add(-a.charge.bytes)
	}
	pl.setCharge(a, 0)
}

func (pl *partitionLeader) setCharge(a *activation, bytes int64) {
	budget, growth := &pl.service.active, bytes-a.charge.bytes
	budget.used.Add(growth)
	if a.charge.bytes = bytes; growth < 0 || budget.needsEviction() {
		budget.wake()
	}
}
