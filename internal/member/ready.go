package member

import (
	"context"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/client/share"
)

// sharedReads lets concurrent callers of Ready share a request. Its reply is the member's index, or
// zero after a failure.
type sharedReads = share.Queue[struct{}, raft.Index]

// Ready waits until the member has applied all acknowledged commands, and returns its index. If a
// shared request fails, the caller makes its own, whose error has the cause.
func (m *Member) Ready(ctx context.Context) (raft.Index, error) {
	defer m.reads.Exit()
	// The request is the whole cost of a read, so sharing pays even for two callers. Traced callers
	// share it, too.
	if m.reads.Count() > 1 && ctx.Err() == nil {
		if err := m.Client().InterceptSharedRead(ctx); err != nil {
			return 0, err
		}
		if index, _, err := m.reads.Share(ctx, struct{}{}); index != 0 || err != nil {
			return index, err
		}
	}
	return m.Client().Ready(ctx, m.pid)
}

func (m *Member) sendReady(ctx context.Context, _ []struct{}, e *share.Explainer) raft.Index {
	index, _ := m.Client().ReadyShared(ctx, m.pid, e)
	return index
}
