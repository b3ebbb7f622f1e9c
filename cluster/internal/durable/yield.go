package durable

import (
	"context"
	"runtime"
	"strings"
	"time"

	"example.com/raftactor/internal/extension"
)

// A turn that is running when its host ends runs again in the next host, and repeats its calls to
// the outside. So before a planned handover, the host brings its turns to an end, in three steps:
//
//  1. It begins no turn for a letter, and waits for the turns that were running. Calls go on, so a
//     grain that hangs holds up no caller.
//  2. It begins no turn for a call either, unless a running turn has made that call and waits for it.
//  3. It waits for the commit of all turns.
//
// The callers repeat the held calls at the next host. A turn that has lasted for Config.Patience is
// not waited for, and the last two steps have a third of that time.

// stopPause is the time between two looks at a host of a process that stops.
const stopPause = 5 * time.Millisecond

// yielding is the progress of a host towards a handover. The host's lock guards it.
type yielding struct {
	// lastTurn is the last one that has begun before.
	lastTurn uint32
	// heldSince is the beginning of the second step, or zero.
	heldSince time.Time
	// isQuiet: the third step has begun. isCommitted: it is over.
	isQuiet, isCommitted bool
}

// allows reports whether a call may have its turn. y may be nil.
func (y *yielding) allows(c *call) bool {
	return y == nil || y.heldSince.IsZero() || c.IsNested && !y.isQuiet
}

// A machine is the table of a partition, and an [extension.Yielder] for its host.
type machine struct {
	*table
	slot *slot
}

var _ extension.Yielder = machine{}

// PrepareToYield implements [extension.Yielder].
func (m machine) PrepareToYield() (isReady bool) {
	h := m.slot.host.Load()
	return h == nil || h.prepareToYield()
}

// Resume implements [extension.Yielder].
func (m machine) Resume() {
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
	h.draft.wake()
}

// Stop lets the running turns of a partition commit, and has no later one begin in this process.
func (s *Service) Stop(ctx context.Context, partition int) {
	slot := &s.slots[partition]
	slot.isStopping.Store(true)
	for ctx.Err() == nil && !(machine{slot: slot}).PrepareToYield() {
		time.Sleep(stopPause)
	}
}

// prepareToYield takes the next steps, and reports whether all are done.
func (h *host) prepareToYield() bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.running.Err() != nil {
		return true
	}
	if h.yielding == nil {
		h.yielding = &yielding{lastTurn: h.lastTurn}
		h.service.yieldingHosts.Add(1)
	}
	y := h.yielding
	if y.heldSince.IsZero() {
		if h.hasTurnThrough(y.lastTurn) {
			return false
		}
		y.heldSince = time.Now()
	}
	if !y.isQuiet && !h.hasTurnThrough(h.lastTurn) {
		y.isQuiet, y.isCommitted = true, h.draft.isCommitted()
		if !y.isCommitted {
			h.draft.afterCommit(func() {
				h.mu.Lock()
				defer h.mu.Unlock()
				y.isCommitted = true
			})
		}
	}
	return y.isCommitted || time.Since(y.heldSince) >= h.service.Patience/3
}

// hasTurnThrough reports whether a turn up to a number runs, and is not stuck.
func (h *host) hasTurnThrough(last uint32) bool {
	for _, t := range h.turns {
		if int32(t.number-last) <= 0 && time.Since(t.began) < h.service.Patience {
			return true
		}
	}
	return false
}

// endYielding is called with mu held.
func (h *host) endYielding() {
	if h.yielding != nil {
		h.yielding = nil
		h.service.yieldingHosts.Add(-1)
	}
}

// isInTurn reports whether the goroutine runs the code of a durable grain. Only its stack shows
// that, because Cluster.Request takes no context of an actor unless the program passes one.
func isInTurn() bool {
	var callers [256]uintptr
	frames := runtime.CallersFrames(callers[:runtime.Callers(0, callers[:])])
	for {
		frame, hasMore := frames.Next()
		if strings.HasSuffix(frame.Function, "/durable.(*activation).run") {
			return true
		}
		if !hasMore {
			return false
		}
	}
}
