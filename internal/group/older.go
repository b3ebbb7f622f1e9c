package group

import (
	"context"
	"math"
	"slices"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/engine/raftstatus"
)

// A leader removes a voter only if a majority of the remaining ones replies to a new round of
// messages. Leaders of releases 0.2 and 0.3 rely on each voter's last reply instead, although the
// voter may have been lost since. So the caller asks the remaining voters, too. The caller may not
// reach every voter that the leader reaches, so it never rejects the removal: it only gives the
// leader time to notice a loss.

// lossTimeout is the time in which a leader notices a silent process, with the default timeouts.
const lossTimeout = 2 * time.Second

// PrepareRemoval waits until the removal of member id is safe even with a leader of 0.2 or 0.3, as
// far as this process can tell. It returns the incarnation to put in the request, or zero if that
// is unknown.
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

// awaitLosses gives the leader time to notice lost voters. It waits if the leader believes that a
// majority of the voters other than id is reachable, but no such majority replies now.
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

// patienceWithin returns lossTimeout, but at most half of the time left in ctx, so that the rest
// remains for the removal.
func patienceWithin(ctx context.Context) time.Duration {
	if deadline, ok := ctx.Deadline(); ok {
		return min(lossTimeout, time.Until(deadline)/2)
	}
	return lossTimeout
}
