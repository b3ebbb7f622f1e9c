package member

import (
	"context"
	"errors"
	"fmt"
	"slices"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/engine/raftstatus"
)

// This file contains the choice of leaders in groups that still have members of release 0.2 or 0.3.

// isRelease02 reports whether a status, which may be nil, comes from a member of 0.2. That release
// cannot read all snapshots of a leader of a later release, so the member should lead while it is
// in the group.
func isRelease02(s *raft.Status) bool { return s != nil && s.RequiredVersion == nil }

// mayHaveRelease02 reports whether any of others runs release 0.2, or has not answered in time.
func (p *peers) mayHaveRelease02(m *Member, others []raft.Member) bool {
	for _, other := range others {
		status, err := p.status(m.Running(), m, other)
		if isRelease02(status) || errors.Is(err, context.DeadlineExceeded) {
			return true
		}
	}
	return false
}

// checkOlderSuccessor checks whether a voter of release 0.2 or 0.3 can take over the leadership. It
// asks for the voter's status, because those releases report no fitness to the leader. It returns
// an error if the voter is stalled. The voter reports a hanging state machine only after seconds,
// so isBehind reports whether it has applied less than this leader. neighbour is the status of any
// member in the voter's process, or nil.
func (m *Member) checkOlderSuccessor(
	ctx context.Context, own *raft.Status, voter raft.Member, neighbour *raft.Status, why occasion,
) (isBehind bool, _ error) {
	if !raftstatus.LacksFitness(neighbour) {
		return false, nil
	}
	s, err := new(peers).status(ctx, m, voter)
	if err != nil {
		return false, nil // the transfer itself will report the failure
	}
	if raftstatus.OwnFault(s).Applies() {
		return s.AppliedIndex < own.AppliedIndex, nil
	}
	if why == onDrain && !raftstatus.Has(s, raft.Problem_DRAINED) &&
		!m.hasWarnedOfOlder.Swap(true) {
		m.Logger().Error("a stalled member of an older release may take the leadership: "+
			"drain or restart its process", "address", voter.Address)
	}
	return false, fmt.Errorf("the machine or disk of the member at %s is stalled", voter.Address)
}

// claimedLeaderships returns a batch of members that should take the leadership from a leader of
// 0.2 or 0.3, because they have a higher priority and satisfy mayAsk. Those releases know no
// priorities, whereas a leader of a later release hands over by itself.
func claimedLeaderships(
	members []*Member, known *peers, mayAsk func(*Member) bool,
) (batch []*Member) {
	for _, m := range members {
		p := m.placement.Load()
		if len(batch) == transfersMax || !m.mayReplace(p) || !p.hasPriority {
			continue
		}
		isLeader := func(other raft.Member) bool { return other.Address == p.leader }
		leader, err := known.status(m.Running(), m, p.others[slices.IndexFunc(p.others, isLeader)])
		if err == nil && raftstatus.LacksFitness(leader) && mayAsk(m) {
			batch = append(batch, m)
		}
	}
	return batch
}
