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

// With StatesOnDisk, the states of all grains need not fit into memory. So the active grains of a
// process have a separate memory budget. When more than three eighths of it are used, the grains
// that have been idle longest are stopped. If there is no space for a grain, its start waits.
//
// Active grains may be waiting for a call to an inactive grain, which must be able to start. Each
// priority may therefore fill a larger part of the budget than the priority below it.

const (
	// The budget is the memory limit divided by activeDivisor. A process without a limit counts as
	// having assumedLimitBytes.
	activeDivisor, assumedLimitBytes = 4, 4 << 30
	// stateCopies is the ratio of an active grain's memory to the size of its encoded state. The
	// grain holds the decoded state, the last encoding, and the next encoding.
	stateCopies = 3
)

// A priority ranks the starts of grains by their most urgent work. Zero means none.
type priority uint8

const (
	forLetter priority = iota + 1
	forCall
	// forNestedCall is for a call from a turn. Callers usually reveal that only in a retry.
	forNestedCall
)

// activeBudget counts the memory of a process's active grains. It is safe for concurrent use.
type activeBudget struct {
	// bytes is the size of the budget. used includes stopping, the memory of evicted grains that
	// have not stopped yet.
	bytes, used, stopping atomic.Int64
	// woken wakes the goroutine of limitActivations.
	woken chan struct{}
}

func (b *activeBudget) setLimit(memoryLimit int64) {
	b.bytes.Store(cmp.Or(memoryLimit, assumedLimitBytes) / activeDivisor)
}

// hasSpace reports whether a grain of priority p may start. The three priorities may fill half,
// three quarters, and all of the budget.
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

// residents tracks a partition's grains for the activeBudget. The leader's lock guards it. All of
// the leader's methods in this file need that lock, except startOrEvict.
type residents struct {
	// idle lists the activations that have no running turn, the longest idle first.
	idle list.List
	// waiting lists the grains that wait to start, in order, for each priority. An entry is stale
	// if the grain's awaitedStart is no longer that priority.
	waiting [forNestedCall + 1][]*grain
}

// A charge is an activation's share of the activeBudget. The leader's lock guards it.
type charge struct {
	bytes int64
	// idle is the activation's element in residents.idle, or nil.
	idle *list.Element
	// isEstimate is true while bytes is a guess, because the grain is new and has not handled its
	// first message.
	isEstimate, isEvicted bool
}

// limitActivations starts and evicts grains, round-robin over the partitions, until ctx ends.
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

// hasSpaceToStart reports whether a grain of priority p may start. It is false while commits lag,
// because a stopped grain's state stays in memory until it is committed.
func (pl *partitionLeader) hasSpaceToStart(p priority) bool {
	return pl.service.active.hasSpace(p) && !pl.pending.IsBacklogged()
}

// mustWaitToStart reports whether a grain with work cannot start now. If so, it adds the grain to
// residents.waiting.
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

// wakeForWaiting wakes limitActivations after a commit, if grains are waiting to start.
func (pl *partitionLeader) wakeForWaiting() {
	hasGrains := func(line []*grain) bool { return len(line) > 0 }
	if slices.ContainsFunc(pl.residents.waiting[:], hasGrains) {
		pl.service.active.wake()
	}
}

// chargeStart charges a new activation to the budget. For a grain without a stored state, it
// assumes the size of recent new states of the kind, or the maximum size if there are none yet.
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

// markIdle makes an activation evictable, and updates its charge. The mailbox's goroutine calls it
// after each committed turn, and when it finds no work.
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

// discharge returns an activation's charge to the budget.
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
