package group

import (
	"context"
	"math"
	"slices"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/engine/raftstatus"
)

// A leader removes a voter only if a majority of the remaining ones replies to a new round. Leaders
// of the releases 0.2 and 0.3 trust their last contact instead, which may be from before a loss. So
// the caller asks the remaining voters, too. It may not reach all that the leader does, so it
// rejects nothing: it only gives the leader the time to notice a loss.

// lossTimeout is the time in which a leader notices a silent process, with the default timeouts.
const lossTimeout = 2 * time.Second

// PrepareRemoval returns when a removal is safe with a leader of 0.2 or 0.3, as far as this process
// knows. It returns the incarnation for the request, which is zero if it is unknown.
func (g *Group) PrepareRemoval(ctx context.Context, id uint64) (incarnation uint64) {
	limited, cancel := context.WithTimeout(ctx, patienceWithin(ctx))
	defer cancel()
	leader, err := g.Brief().LeaderStatus(limited)
	if err != nil {
		return 0
	}
	g.awaitLosses(ctx, leader, id)
	if m := raftstatus.Member(leader, id); m != nil {
		return m.Incarnation
	}
	return math.MaxUint64 // it matches no member that joins later
}

// awaitLosses waits if the leader counts on a majority without a member, and none replies now.
func (g *Group) awaitLosses(ctx context.Context, leader *raft.Status, id uint64) {
	if !raftstatus.Member(leader, id).GetVoter() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, patienceWithin(ctx))
	defer cancel()
	remaining := slices.DeleteFunc(raftstatus.Voters(leader), func(m *raft.MemberInfo) bool {
		return m.Id == id
	})
	r, missing := newRound(ctx, Ask(g.ask).InGroupOf(leader)), len(remaining)/2+1
	defer r.stop()
	for _, m := range remaining {
		if m.Id == leader.Id {
			missing--
		} else if m.Contact == raft.MemberInfo_REACHABLE {
			r.start(g.Peer(leader, m.Id))
		}
	}
	if len(r.requests) < missing {
		return // the leader rejects the removal
	}
	for missing > 0 {
		q := r.next(0)
		if q == nil {
			<-ctx.Done()
			return
		}
		if q.Status != nil {
			missing--
		}
	}
}

// patienceWithin returns lossTimeout, but leaves half of the context's time to the removal.
func patienceWithin(ctx context.Context) time.Duration {
	if deadline, ok := ctx.Deadline(); ok {
		return min(lossTimeout, time.Until(deadline)/2)
	}
	return lossTimeout
}
