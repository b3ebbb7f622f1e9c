package group

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/parallel"
)

var errNoOtherVoter = fmt.Errorf("%w: there is no other voter", raft.ErrFailedPrecondition)

// handOverAll hands over the leaderships of members, and returns an error for each that remains.
func handOverAll(ctx context.Context, members []*Member) (failures []error) {
	var mu sync.Mutex // guards failures
	var known successors
	parallel.Each(len(members), transfersMax, func(k int) {
		m := members[k]
		if err := m.handOver(ctx, &known); err != nil && m.running.Err() == nil {
			mu.Lock()
			defer mu.Unlock()
			failures = append(failures, fmt.Errorf("group %q: %w", m.name, err))
		}
	})
	return failures
}

// handOver transfers the leadership to another voter, if this member leads. Unless known is nil,
// the voter must pass its check.
func (m *Member) handOver(ctx context.Context, known *successors) error {
	own, err := m.Status(ctx)
	if err != nil || own.Role != raft.Status_LEADER {
		return err
	}
	err = errNoOtherVoter
	// At random, so that the groups of a process do not all move to the same other one.
	for _, i := range rand.Perm(len(own.Members)) {
		peer := own.Members[i]
		if !peer.Voter || peer.Id == own.Id {
			continue
		}
		if known != nil {
			if err = known.check(ctx, m, own, peer); err != nil {
				continue
			}
		}
		err = m.client.TransferLeadershipFor(ctx, raft.ID(peer.Id), raft.TransferLeadership_YIELD)
		if err == nil {
			return nil
		}
	}
	return err
}

// successors knows which processes can take leaderships. It asks each one once.
type successors struct{ checks sync.Map } // a func() error for each address

// check returns the reason why a voter should not lead, or nil.
func (s *successors) check(
	ctx context.Context, m *Member, own *raft.Status, voter *raft.MemberInfo,
) error {
	if voter.Address == "" {
		return fmt.Errorf("%w in another process", errNoOtherVoter)
	}
	check, _ := s.checks.LoadOrStore(voter.Address, sync.OnceValue(func() error {
		ctx, cancel := context.WithTimeout(ctx, statusTimeout)
		defer cancel()
		status, err := m.statusOf(ctx, own, m.peer(own, voter.Id))
		switch {
		case errors.Is(err, raft.ErrUnreachable):
			return err
		case err == nil && has(status, raft.Problem_DRAINED):
			return fmt.Errorf("%s is drained, too", voter.Address)
		}
		return nil // the transfer shows it
	}))
	return check.(func() error)()
}
