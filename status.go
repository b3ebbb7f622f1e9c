package raftactor

import (
	"context"

	raft "example.com/raftactor/actor"
)

// Status returns the group's status as this member sees it. A client prefers the members that it
// was given, and also uses those that it has discovered. The status names the member.
func (h *handle) Status(ctx context.Context) (*raft.Status, error) {
	return h.group.Status(ctx)
}

// LeaderStatus returns the group's status as the leader sees it. Only the leader knows which
// members are reachable, and how far they lag.
func (h *handle) LeaderStatus(ctx context.Context) (*raft.Status, error) {
	return h.group.LeaderStatus(ctx)
}

// MemberStatus returns the group's status as another member sees it. Only that member knows its
// latencies, its last snapshot and its log records.
func (h *handle) MemberStatus(ctx context.Context, id uint64) (*raft.Status, error) {
	return h.group.MemberStatus(ctx, id)
}

// Health returns nil if the member in this process has no problems, and otherwise the error of
// [raft.Health]. Fail a liveness probe if the error matches [raft.ErrNotLive], and a readiness
// probe if it matches [raft.ErrNotReady].
//
// For a value of [Connect], Health reports the health of the leader. Without a leader, the error
// matches [raft.ErrNotReady].
func (h *handle) Health(ctx context.Context) error {
	return h.self.Health(ctx)
}
