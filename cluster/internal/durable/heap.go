package durable

import (
	"math"
	"runtime/debug"
	"runtime/metrics"

	"github.com/asynkron/protoactor-go/actor"
)

// The room limits only the stored data. Two other things can fill the memory of a process before
// that room is full: garbage, and active grains. Without the measures in this file, a process with
// 1 GiB dies at about 110 MiB of states, whether they have 1 KB or 100 KB each.

const (
	// softLimitPercent is the share of the system's limit at which the garbage collector aims. The
	// rest is for the memory that Go does not count.
	softLimitPercent = 80
	// activationBytes is about the memory of an actor with its mailbox.
	activationBytes = 4 << 10
)

// LimitMemory returns the limit of Go's runtime, or zero if there is none. If only the operating
// system has a limit, it first sets that of the runtime, which knows nothing of it.
func LimitMemory() int64 {
	limit, system := debug.SetMemoryLimit(-1), systemMemoryLimit()
	if limit == math.MaxInt64 && system < math.MaxInt64 {
		limit = system / 100 * softLimitPercent
		debug.SetMemoryLimit(limit)
	}
	if limit == math.MaxInt64 {
		return 0
	}
	return min(limit, system)
}

// hasTooManyGrains reports whether the heap holds half of the limit, and the active grains with
// their states may be a notable part of that.
func (s *Service) hasTooManyGrains(m memory) bool {
	if m.limit == 0 || s.activations.Load()*activationBytes+m.stored < m.limit/16 {
		return false
	}
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	return live[0].Value.Uint64() > uint64(m.limit/2)
}

// stopIdleGrains stops the grains that have had no turn since its last call.
func (s *Service) stopIdleGrains() {
	for k := range s.slots {
		if h := s.hostOf(k); h != nil {
			h.stopIdleGrains()
		}
	}
}

func (h *host) stopIdleGrains() {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, g := range h.grains {
		a := g.activation
		switch {
		case a == nil || !a.hasStarted || len(g.calls)+len(g.letters) > 0:
		case a.isIdle:
			a.mailbox.PostSystemMessage(&actor.Stop{})
		default:
			a.isIdle = true
		}
	}
}
