package member

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/platform/delivery"
)

// exclusionDelay is how long streams of applied commands continue after the member has been removed
// from its group, or the group has been superseded. If the member was removed because the group is
// being deleted, or because it is leaving, the streams can then end with that more precise cause.
const exclusionDelay = time.Second

// belonging tracks the period during which a member belongs to its group. The zero value is ready
// for use, and safe for concurrent use.
type belonging struct {
	// outvoted is the error of [Member.CheckState], or nil.
	outvoted atomic.Pointer[raft.UnhealthyError]

	mu sync.Mutex
	// Guarded by mu.

	// period is the context that Belonging returns. It is created on first use, and end cancels it.
	period context.Context
	end    context.CancelCauseFunc
	// exclusion is the timer that cancels period after exclusionDelay. It is nil unless that delay
	// applies.
	exclusion *time.Timer
	// hasEnded is true if an exclusion has canceled period.
	hasEnded bool
}

// Belonging returns a context that is done when the member stops serving streams. If the member
// keeps running, because it is only outside its group or a majority contradicts its state, the
// cause is an [*raft.UnhealthyError]. If the member recovers from that, Belonging returns a new
// context.
func (m *Member) Belonging() context.Context {
	b := &m.belonging
	b.mu.Lock()
	defer b.mu.Unlock()
	b.begin(m.Running())
	return b.period
}

// begin creates the period if there is none. The caller holds mu.
func (b *belonging) begin(running context.Context) {
	if b.period == nil {
		b.period, b.end = context.WithCancelCause(running)
	}
}

// setExclusion records why the member must stop serving streams. A nil p ends the exclusion.
func (m *Member) setExclusion(p *raft.Problem) {
	b := &m.belonging
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.exclusion != nil && !b.exclusion.Stop() {
		b.hasEnded = true
	}
	b.exclusion = nil
	b.outvoted.Store(nil)
	if p == nil {
		if b.hasEnded {
			b.period, b.hasEnded = nil, false
		}
		return
	}
	b.begin(m.Running())
	// Build the PID here, because Spawn may not have returned it yet.
	self := actor.NewPID(delivery.Address(m.system), raft.Name(m.Name(), m.id))
	end, cause := b.end, &raft.UnhealthyError{Member: self, Problems: []*raft.Problem{p}}
	if p.Kind != raft.Problem_DIVERGED && p.Kind != raft.Problem_GROUP_CONFLICT {
		b.exclusion = time.AfterFunc(exclusionDelay, func() { end(cause) })
		return
	}
	// The member's state may be wrong, so local reads must end at once.
	if p.Kind == raft.Problem_DIVERGED {
		b.outvoted.Store(cause)
	}
	b.hasEnded = true
	end(cause)
}

// CheckState returns an [*raft.UnhealthyError] if the member's state differs from the state of a
// majority.
func (m *Member) CheckState() error {
	if cause := m.belonging.outvoted.Load(); cause != nil {
		return cause
	}
	return nil
}
