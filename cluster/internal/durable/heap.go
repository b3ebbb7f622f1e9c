package durable

import (
	"cmp"
	"math"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"sync"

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

// MemoryLimits are the limits of a process in bytes. Zero means none.
type MemoryLimits struct {
	// Hard is the memory that the process can use without being killed.
	Hard int64
	// Soft is the goal of the garbage collector, above which the process only gets slower.
	Soft int64
}

// LimitMemory returns the limits of this process. option is a hard limit of the program, or zero.
func LimitMemory(option int64) MemoryLimits {
	system := systemMemoryLimit()
	setRuntimeLimit(system)
	return limitsOf(system, debug.SetMemoryLimit(-1), option)
}

// ownLimit is the runtime's limit as this package has left it, or zero once the program has chosen.
var ownLimit = struct {
	sync.Mutex
	bytes int64
}{bytes: math.MaxInt64}

// setRuntimeLimit passes the limit of the operating system to Go's runtime, which knows nothing of
// it, also after a container was resized. A choice of the program stays, whether it comes earlier
// or later, and even if it is "off".
func setRuntimeLimit(system int64) {
	ownLimit.Lock()
	defer ownLimit.Unlock()
	if os.Getenv("GOMEMLIMIT") != "" || debug.SetMemoryLimit(-1) != ownLimit.bytes {
		ownLimit.bytes = 0
	}
	if ownLimit.bytes != 0 && system < math.MaxInt64 {
		ownLimit.bytes = system / 100 * softLimitPercent
		debug.SetMemoryLimit(ownLimit.bytes)
	}
}

// limitsOf combines an option with the limits of the system and the runtime, for which
// math.MaxInt64 means none.
func limitsOf(system, runtime, option int64) (l MemoryLimits) {
	if runtime < math.MaxInt64 {
		l.Soft = runtime
	}
	if system < math.MaxInt64 { // a higher soft limit states that Go may use more of it
		l.Hard = min(max(system/100*softLimitPercent, l.Soft), system)
	}
	l.Hard = lowerLimit(l.Hard, option)
	return l
}

func (l MemoryLimits) lowest() int64 { return lowerLimit(l.Hard, l.Soft) }

func lowerLimit(a, b int64) int64 { return min(cmp.Or(a, b), cmp.Or(b, a)) }

// hasTooManyGrains reports whether the heap holds half of the limit, and the active grains with
// their states may be a notable part of that.
func (s *Service) hasTooManyGrains(m memory) bool {
	limit := m.lowest()
	if limit == 0 || s.activations.Load()*activationBytes+m.stored < limit/16 {
		return false
	}
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	return live[0].Value.Uint64() > uint64(limit/2)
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
