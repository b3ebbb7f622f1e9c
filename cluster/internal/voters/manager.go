package voters

import (
	"context"
	"log/slog"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/cluster/internal/roster"
	"example.com/raftactor/cluster/internal/routing"
)

// A Manager promotes, demotes and removes the members of the cluster's group, while the local
// member leads. Its changes are safe even if the member has lost the leadership meanwhile. One
// goroutine at a time uses it.
type Manager struct {
	Group  *roster.Group
	Router *routing.Router
	Logger *slog.Logger
	// LeaseDuration is the time after which a silent member without a lease counts as gone.
	LeaseDuration   time.Duration
	ElectionTimeout time.Duration
	// PrefersFive keeps five voters even if one zone then has most of them.
	PrefersFive bool

	silent clock.Stopwatch[uint64]
	// misplaced measures how long the next promotion or demotion of a member has been due.
	misplaced clock.Stopwatch[seat]
	// noted measures how long each note about zones has applied.
	noted          clock.Stopwatch[string]
	hasLoggedZones bool
}

// Observe records which members are silent. status is empty unless the local member leads.
func (mgr *Manager) Observe(status *raft.Status) {
	var silent []uint64
	for _, m := range status.Members {
		if m.Contact == raft.MemberInfo_UNREACHABLE {
			silent = append(silent, m.Id)
		}
	}
	mgr.silent = mgr.silent.Next(silent)
}

// Reconcile changes at most one vote, and removes at most one member. leader is the status of the
// local member.
func (mgr *Manager) Reconcile(ctx context.Context, v *routing.View, leader *raft.Status) {
	mgr.moveVote(ctx, v, leader)
	mgr.logZoneNotes(leader)
	mgr.removeMember(ctx, v, leader)
}
