package durable

import (
	"cmp"
	"container/list"
	"context"
	"slices"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	"example.com/raftactor/cluster/internal/durable/store"
)

// With StatesOnDisk, the states of all grains need not fit into memory. So the active grains of a
// process have a separate memory budget. When more than three eighths of it are used, the grains
// that have been idle longest are stopped. If there is no space for a grain, its start waits.
//
// Active grains may be waiting for a call to an inactive grain, which must be able to start. Starts
// for letters may therefore fill only half of the budget, and starts for calls three quarters. The
// last quarter goes to the newest call, one at a time. If chains of nested calls have filled the
// budget, that call is the deepest one, and its end lets its whole chain finish.

const (
	// The budget is the memory limit divided by activeDivisor. A process without a limit counts as
	// having assumedLimitBytes.
	activeDivisor, assumedLimitBytes = 4, 4 << 30
	// stateCopies is the ratio of an active grain's memory to the size of its encoded state. The
	// grain holds the decoded state, the last encoding, and the next encoding.
	stateCopies = 3
	// newestPause is the time between two starts in the last quarter. It lets the first grain make
	// its own call.
	newestPause = 2 * time.Millisecond
	// sharedAfter is the age after which even a busy grain is stopped, if other grains are waiting for
	// memory.
	sharedAfter = time.Second
)

// A priority ranks the starts of grains by their most urgent work. Zero means none.
type priority uint8

const (
	forLetter priority = iota + 1
	forCall
	forNewestCall
)

// activeBudget counts the memory of a process's active grains. It is safe for concurrent use.
type activeBudget struct {
	// bytes is the size of the budget. used includes stopping, the memory of evicted grains that
	// have not stopped yet.
	bytes, used, stopping atomic.Int64
	// waiting counts the entries in residents.waiting of all partitions. arrivals counts all entries
	// that were ever added.
	waiting, arrivals atomic.Int64
	// woken wakes the goroutine of limitActivations.
	woken chan struct{}
}

func (b *activeBudget) setLimit(memoryLimit int64) {
	bytes := cmp.Or(memoryLimit, assumedLimitBytes) / activeDivisor
	if b.bytes.Swap(bytes) != bytes {
		b.wake()
	}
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
// the leader's methods in this file need that lock, except those that take it.
type residents struct {
	// idle lists the activations that have no running turn, the longest idle first.
	idle list.List
	// waiting lists the grains that wait to start, in order, for each priority. An entry is stale
	// if the grain's awaitedStart is no longer that priority.
	waiting [forCall + 1][]waiter
}

type waiter struct {
	*grain
	// arrival orders the waiters of all partitions.
	arrival int64
}

// A charge is an activation's share of the activeBudget. The leader's lock guards it.
type charge struct {
	bytes int64
	since time.Time
	// idle is the activation's element in residents.idle, or nil.
	idle *list.Element
	// isEstimate is true while bytes is a guess, because the grain is new and has not handled its
	// first message.
	isEstimate, isEvicted bool
}

// limitActivations starts and evicts grains, round-robin over the partitions, until ctx ends.
func (s *Service) limitActivations(ctx context.Context) {
	var newestDue <-chan time.Time
	for next := 0; ; {
		isNewestDue := false
		select {
		case <-s.active.woken:
		case <-newestDue:
			newestDue, isNewestDue = nil, true
		case <-ctx.Done():
			return
		}
		for unchanged := 0; unchanged < len(s.slots); unchanged++ {
			if pl := s.leaderOf(next); pl != nil && pl.startOrEvict() {
				unchanged = -1
			}
			next = (next + 1) % len(s.slots)
		}
		if newestDue != nil || s.active.waiting.Load() == 0 || !s.active.hasSpace(forNewestCall) {
			continue
		}
		if pl := s.leaderOfNewestCall(); pl != nil {
			if newestDue = time.After(newestPause); isNewestDue {
				pl.startNewest()
			}
		}
	}
}

// leaderOfNewestCall returns the leader of the grain that has most recently begun to wait for
// memory to run a call, or nil.
func (s *Service) leaderOfNewestCall() (newest *partitionLeader) {
	var arrival int64
	for k := range s.slots {
		if pl := s.leaderOf(k); pl != nil {
			pl.mu.Lock()
			line := pl.residents.waiting[forCall]
			if len(line) > 0 && line[len(line)-1].arrival > arrival && !pl.pending.IsBacklogged() {
				newest, arrival = pl, line[len(line)-1].arrival
			}
			pl.mu.Unlock()
		}
	}
	return newest
}

func (pl *partitionLeader) startNewest() {
	pl.mu.Lock()
	defer pl.mu.Unlock()
	if line := &pl.residents.waiting[forCall]; len(*line) > 0 {
		last := len(*line) - 1
		g := (*line)[last].grain
		*line = slices.Delete(*line, last, last+1)
		pl.endWait(g, forCall)
	}
}

// startOrEvict reports whether it has started or evicted a grain.
func (pl *partitionLeader) startOrEvict() bool {
	pl.mu.Lock()
	defer pl.mu.Unlock()
	hasEvicted := pl.service.active.needsEviction() && pl.evictIdle()
	return pl.startWaiting() || hasEvicted
}

func (pl *partitionLeader) evictIdle() bool {
	for first := pl.residents.idle.Front(); first != nil; first = pl.residents.idle.Front() {
		a := first.Value.(*activation)
		pl.markBusy(a)
		if len(a.grain.calls) == 0 && a.grain.admission < admitted {
			pl.evict(a)
			return true
		}
	}
	return false
}

func (pl *partitionLeader) evict(a *activation) {
	a.charge.isEvicted = true
	pl.service.active.stopping.Add(a.charge.bytes)
	a.mailbox.PostSystemMessage(&actor.Stop{})
}

func (pl *partitionLeader) startWaiting() bool {
	for p := forCall; p >= forLetter; p-- {
		if line := &pl.residents.waiting[p]; len(*line) > 0 && pl.hasSpaceToStart(p) {
			g := (*line)[0].grain
			(*line)[0], *line = waiter{}, (*line)[1:]
			pl.endWait(g, p)
			return true
		}
	}
	return false
}

// endWait starts a grain whose entry has left residents.waiting, unless that entry was stale.
func (pl *partitionLeader) endWait(g *grain, p priority) {
	pl.service.active.waiting.Add(-1)
	if g.awaitedStart == p {
		g.awaitedStart, g.mayStart = 0, true
		pl.schedule(g)
		g.mayStart = false
	}
}

// dropWaiting removes the waiting grains of a leader that has stopped from the budget's count.
func (pl *partitionLeader) dropWaiting() {
	for p, line := range pl.residents.waiting {
		pl.service.active.waiting.Add(-int64(len(line)))
		pl.residents.waiting[p] = nil
	}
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
	p, budget := forLetter, &pl.service.active
	if len(g.calls) > 0 {
		p = forCall
	}
	line := &pl.residents.waiting[p]
	if len(*line) == 0 && pl.hasSpaceToStart(p) {
		g.awaitedStart = 0
		return false
	}
	if g.awaitedStart != p {
		g.awaitedStart, *line = p, append(*line, waiter{g, budget.arrivals.Add(1)})
		budget.waiting.Add(1)
		budget.wake()
	}
	return true
}

// wakeForWaiting wakes limitActivations after a commit, if grains are waiting to start.
func (pl *partitionLeader) wakeForWaiting() {
	if pl.service.active.waiting.Load() > 0 {
		pl.service.active.wake()
	}
}

// chargeStart charges a new activation to the budget. The size of a new grain's state is not known
// yet, and one turn can send letters to thousands of new grains. For a new grain that starts for a
// letter, it therefore assumes the size of the kind's recent new states, or the maximum size if
// there are none yet. Calls need no estimate, because their callers limit their number.
func (pl *partitionLeader) chargeStart(a *activation) {
	if !pl.service.StatesOnDisk {
		return
	}
	g, stateBytes := a.grain, int64(pl.pending.StateBytes(a.grain.stateKey))
	if k := pl.service.kinds[g.Kind]; stateBytes == 0 && len(g.calls) == 0 && k != nil {
		stateBytes, a.charge.isEstimate = cmp.Or(k.firstStateBytes.Load(), store.TurnBytesMax), true
	}
	a.charge.since = time.Now()
	pl.setCharge(a, activationBytes+stateCopies*stateBytes)
}

// markIdle makes an activation evictable, and updates its charge. The mailbox's goroutine calls it
// after each committed turn, and when it finds no work.
func (pl *partitionLeader) markIdle(a *activation) {
	c, budget := &a.charge, &pl.service.active
	if c.bytes == 0 || c.isEvicted {
		return
	}
	bytes := c.bytes // unchanged until the first message, in which the grain may call Keep
	if a.hasWorked {
		bytes = activationBytes + stateCopies*int64(a.storedBytes)
	}
	if c.isEstimate && a.hasWorked {
		recent := &pl.service.kinds[a.grain.Kind].firstStateBytes
		recent.Store(max(int64(a.storedBytes), recent.Load()/16*15, 1))
		c.isEstimate = false
	}
	pl.setCharge(a, bytes)
	switch {
	case a.hasWorked && budget.waiting.Load() > 0 && budget.needsEviction() &&
		time.Since(c.since) > sharedAfter: // a busy grain would otherwise never be evicted
		pl.markBusy(a)
		pl.evict(a)
	case c.idle == nil:
		c.idle = pl.residents.idle.PushBack(a)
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
