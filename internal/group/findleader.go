package group

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/host"
)

var errNoLeader = errors.New("raftactor: the group has no leader")

// findLeader returns the leader's status. It begins with one member's, and asks each member of which
// it learns once: first those that another one names as its leader.
func (m *Member) findLeader(ctx context.Context, first *raft.Status) (*raft.Status, error) {
	unasked := slices.Clone(m.contacts)
	if address := m.lastHeard.Load(); address != nil {
		unasked = append(membersAt(m.name, host.SplitList(*address)...), unasked...)
	}
	asked, status := []*actor.PID{m.peer(first, first.Id)}, first
	failure := errNoLeader
	for status.GetRole() != raft.Status_LEADER {
		if status.GetLeader() != 0 {
			unasked = slices.Insert(unasked, 0, m.peer(status, status.Leader))
		}
		for _, other := range status.GetMembers() {
			unasked = append(unasked, m.peer(status, other.Id))
		}
		unasked = slices.DeleteFunc(unasked, func(pid *actor.PID) bool {
			return slices.ContainsFunc(asked, pid.Equal)
		})
		if len(unasked) == 0 || ctx.Err() != nil {
			return nil, errors.Join(failure, ctx.Err())
		}
		asked = append(asked, unasked[0])
		timeout, isNamed := statusTimeout, status.GetLeader() != 0
		if isNamed {
			timeout = leaderTimeout
		}
		limited, cancel := context.WithTimeout(ctx, timeout)
		var err error
		if status, err = m.statusOf(limited, first, unasked[0]); err != nil && isNamed {
			failure = err
		}
		cancel()
	}
	return status, nil
}

// leaderTimeout limits the time for the status of a member that is known to lead.
const leaderTimeout = 5 * time.Second
