package member

import (
	"context"

	raft "example.com/raftactor/actor"
)

// ownStatus returns the member's status, or nil before its start and after its end. Unlike a
// request, it does not read the actor system's address, which a later Open may set without a lock.
func (m *Member) ownStatus() *raft.Status {
	if status := m.status.Load(); status != nil {
		return (*status)()
	}
	return nil
}

// Health returns nil if the member in this process has no problems, and [raft.Health]'s error
// otherwise.
func (m *Member) Health(ctx context.Context) error {
	if failure := m.Err(); failure != nil {
		return &raft.UnhealthyError{Member: m.pid, Problems: []*raft.Problem{{
			Kind: raft.Problem_STOPPED, Detail: "it has failed: " + failure.Error(),
		}}}
	}
	return raft.Health(ctx, m.system, m.pid)
}
