package member

import (
	"context"
	"sync"
	"time"

	raft "example.com/raftactor/actor"
)

// exclusionDelay lets a member that is removed for a deletion, or leaves, end with that cause.
const exclusionDelay = time.Second

// belonging has the time in which a member belongs to its group. The zero value is ready for use,
// and safe for concurrent use.
type belonging struct {
	mu sync.Mutex
	// Guarded by mu.

	// period is nil until it is needed. end ends it.
	period context.Context
	end    context.CancelCauseFunc
	// exclusion ends the period after a delay. It is nil while the member belongs to the group.
	exclusion *time.Timer
}

// Belonging returns a context that is done when the member gets no more commands. Its cause is an
// [*raft.UnhealthyError] if the member runs on, outside its group. If it returns, it has a new one.
func (m *Member) Belonging() context.Context {
	b := &m.belonging
	b.mu.Lock()
	defer b.mu.Unlock()
	b.begin(m.Running())
	return b.period
}

// begin makes sure that there is a period. The caller holds mu.
func (b *belonging) begin(running context.Context) {
	if b.period == nil {
		b.period, b.end = context.WithCancelCause(running)
	}
}

// setExclusion records why the member is outside its group. With nil, it is back.
func (m *Member) setExclusion(p *raft.Problem) {
	b := &m.belonging
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.exclusion != nil && !b.exclusion.Stop() && p == nil {
		b.period = nil
	}
	if b.exclusion = nil; p != nil {
		b.begin(m.Running())
		end, delay := b.end, exclusionDelay
		if p.Kind == raft.Problem_GROUP_CONFLICT { // local reads must end at once
			delay = 0
		}
		b.exclusion = time.AfterFunc(delay, func() {
			end(&raft.UnhealthyError{Member: m.PID(), Problems: []*raft.Problem{p}})
		})
	}
}
