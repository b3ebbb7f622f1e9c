package group

import (
	"context"
	"errors"
	"slices"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
)

var errNoLeader = errors.New("raftactor: the group has no leader")

// SetLastHeard records addresses of members that run, which the search for the leader tries first.
func (g *Group) SetLastHeard(addresses ...string) { g.lastHeard.Store(&addresses) }

// FindLeader returns the leader's status. It begins with one member's, and asks each member of
// which it learns once: first those that another one names as its leader.
func (g *Group) FindLeader(ctx context.Context, first *raft.Status) (*raft.Status, error) {
	unasked := slices.Clone(g.contacts)
	if addresses := g.lastHeard.Load(); addresses != nil {
		unasked = append(MembersAt(g.cfg.Name, *addresses...), unasked...)
	}
	asked, status := []*actor.PID{g.Peer(first, first.Id)}, first
	failure := errNoLeader
	for status.GetRole() != raft.Status_LEADER {
		if status.GetLeader() != 0 {
			unasked = slices.Insert(unasked, 0, g.Peer(status, status.Leader))
		}
		for _, other := range status.GetMembers() {
			unasked = append(unasked, g.Peer(status, other.Id))
		}
		unasked = slices.DeleteFunc(unasked, func(pid *actor.PID) bool {
			return slices.ContainsFunc(asked, pid.Equal)
		})
		if len(unasked) == 0 || ctx.Err() != nil {
			return nil, errors.Join(failure, ctx.Err())
		}
		asked = append(asked, unasked[0])
		timeout, isNamed := StatusTimeout, status.GetLeader() != 0
		if isNamed {
			timeout = leaderTimeout
		}
		limited, cancel := context.WithTimeout(ctx, timeout)
		var err error
		if status, err = g.StatusOf(limited, first, unasked[0]); err != nil && isNamed {
			failure = err
		}
		cancel()
	}
	return status, nil
}
