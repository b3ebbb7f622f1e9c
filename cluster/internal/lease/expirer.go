package lease

import (
	"context"
	"log/slog"
	"syscall"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/cluster/internal/clock"
	"example.com/raftactor/cluster/internal/roster"
	"example.com/raftactor/cluster/internal/routing"
	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/internal/platform/oserror"
)

// leasesUntilForgotten is how long a process stays in Proto.Cluster's member list after its lease
// has ended, in lease durations. A topic kind that builds on cluster.TopicActor then drops the
// subscriptions of the process's actors.
const leasesUntilForgotten = 10

// An Expirer ends the leases of silent processes, while the local member leads. Its commands are
// safe even if the member has lost the leadership meanwhile. One goroutine at a time uses it.
type Expirer struct {
	Group  *roster.Group
	Router *routing.Router
	Logger *slog.Logger
	// Timeout limits each proposal.
	Timeout time.Duration
	// TakesOverWhenRefused ends a suspected lease at once if the port of its process is closed.
	TakesOverWhenRefused bool

	ended   clock.Stopwatch[roster.Epoch]
	stalled clock.Stopwatch[progress]
}

// A progress is the match index of a lagging member. If it stays the same, the member is stalled.
type progress struct{ member, match uint64 }

// Observe records which leases have ended, and which members lag. status is empty unless the local
// member leads.
func (e *Expirer) Observe(v *routing.View, status *raft.Status) {
	var ended []roster.Epoch
	for _, p := range v.Processes {
		if p.HasEnded {
			ended = append(ended, p.Lease)
		}
	}
	var stalled []progress
	for _, m := range status.Members {
		if m.Lag > 0 {
			stalled = append(stalled, progress{m.Id, m.MatchIndex})
		}
	}
	e.ended = e.ended.Next(ended)
	e.stalled = e.stalled.Next(stalled)
}

// Reconcile proposes the suspicions, expiries and removals of leases that are due. leader is the
// status of the local member.
func (e *Expirer) Reconcile(ctx context.Context, v *routing.View, leader *raft.Status) {
	for _, p := range v.Processes {
		if c, ok := e.dueCommand(ctx, v, p, raftstatus.Member(leader, p.Applicant.Member)); ok {
			_, err := roster.Propose(ctx, e.Group, e.Timeout, c)
			e.Logger.Info("proposed a change of a lease", "change", c.Op,
				"process", p.Applicant.Address, "error", err)
		}
	}
}

// dueCommand returns the command that the leader should propose for a process, if any. member is
// nil if the process's member was removed.
func (e *Expirer) dueCommand(
	ctx context.Context, v *routing.View, p roster.Process, member *raft.MemberInfo,
) (c roster.Command, isDue bool) {
	duration := p.Applicant.Duration
	switch {
	case p.HasEnded:
		c.Op = roster.OpForget
		isDue = p.HasLeft() && member == nil ||
			e.ended.Elapsed(p.Lease) > leasesUntilForgotten*duration
	case p.Suspicion != 0:
		c.Op, c.Suspicion = roster.OpExpire, p.Suspicion
		isDue = v.Suspicions.Elapsed(p.Suspicion) > duration ||
			e.TakesOverWhenRefused && e.hasExited(ctx, v, p)
	case member == nil || member.Contact == raft.MemberInfo_UNREACHABLE:
		c.Op, isDue = roster.OpSuspect, true
	default: // a member that answers but gets no entries cannot renew its lease
		at := progress{member.Id, member.MatchIndex}
		c.Op, isDue = roster.OpSuspect, e.stalled.Elapsed(at) > duration
		if isDue {
			delete(e.stalled, at)
		}
	}
	c.Lease = p.Lease
	return c, isDue
}

// hasExited reports whether a process's port is closed, or belongs to a newer process.
func (e *Expirer) hasExited(ctx context.Context, v *routing.View, p roster.Process) bool {
	return v.IsReplaced(p) ||
		oserror.Is(e.Router.Knock(ctx, p.Applicant.Address, clock.Tick), syscall.ECONNREFUSED)
}
