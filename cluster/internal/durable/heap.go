package durable

import (
	"runtime/metrics"

	"github.com/asynkron/protoactor-go/actor"
)

// The memory budget limits only the stored data. Garbage and active grains can fill the memory of a
// process before that budget is used up. Without package memlimit and this file, a process with 1
// GiB dies at about 110 MiB of states, whether each state is 1 KB or 100 KB.

// activationBytes is about the memory of an actor with its mailbox.
const activationBytes = 4 << 10

// hasTooManyGrains reports whether the live heap exceeds half of the memory limit, and the active
// grains and their states may be a significant part of it.
func (s *Service) hasTooManyGrains(m memory) bool {
	limit := m.Lowest()
	if limit == 0 || s.activations.Load()*activationBytes+m.stored < limit/16 {
		return false
	}
	live := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(live)
	return live[0].Value.Uint64() > uint64(limit/2)
}

// stopIdleGrains stops the grains that have had no turn since stopIdleGrains last ran.
func (s *Service) stopIdleGrains() {
	for k := range s.slots {
		if pl := s.leaderOf(k); pl != nil {
			pl.stopIdleGrains()
		}
	}
}

func (pl *partitionLeader) stopIdleGrains() {
	pl.mu.Lock()
	defer pl.mu.Unlock()
	for _, g := range pl.grains {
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
