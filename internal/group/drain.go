package group

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"

	"github.com/asynkron/protoactor-go/actor"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/parallel"
)

// Drain hands all leaderships of an actor system to voters in other processes. Until [Resume], the
// system asks for none, and passes on those that it wins, also after an error. The error names the
// groups that it still leads when ctx ends, or that have no other voter.
func Drain(ctx context.Context, system *actor.ActorSystem) error {
	p := processOf(system)
	p.isDrained.Store(true)
	defer p.balancer.wake()
	for {
		failures := handOverAll(ctx, p.running())
		if len(failures) == 0 {
			return nil
		}
		mayPass := func(err error) bool { return !errors.Is(err, errNoOtherVoter) }
		if !slices.ContainsFunc(failures, mayPass) || sleep(ctx, promotionPause) != nil {
			return fmt.Errorf("raftactor: draining: this process still leads %d of its groups: %w",
				len(failures), errors.Join(append(failures[:min(len(failures), 3)], ctx.Err())...))
		}
	}
}

// Resume lets an actor system take its share of leaderships again, after [Drain] or StepDown.
func Resume(system *actor.ActorSystem) {
	p := processOf(system)
	p.isDrained.Store(false)
	for _, m := range p.running() {
		m.hasSteppedDown.Store(false)
	}
	p.balancer.wake()
}

// IsDraining reports whether an actor system is between [Drain] and [Resume].
func IsDraining(system *actor.ActorSystem) bool { return processOf(system).isDrained.Load() }

// leadersOf returns the members that lead, and have a voter in another process.
func leadersOf(members []*Member) []*Member {
	return slices.DeleteFunc(members, func(m *Member) bool {
		p := m.placement.Load()
		return p == nil || len(p.voters) == 0
	})
}

// handOverAll hands over the leaderships of members, and returns an error for each that remains.
func handOverAll(ctx context.Context, members []*Member) (failures []error) {
	var mu sync.Mutex // guards failures
	var successors successors
	parallel.Each(len(members), transfersMax, func(k int) {
		m := members[k]
		if err := m.handOver(ctx, successors.check); err != nil && m.running.Err() == nil {
			mu.Lock()
			defer mu.Unlock()
			failures = append(failures, fmt.Errorf("group %q: %w", m.name, err))
		}
	})
	return failures
}

// successors knows which processes can take leaderships. It asks each one once.
type successors struct{ verdicts sync.Map } // by address

// check returns the reason why a voter should not lead, or nil.
func (s *successors) check(
	ctx context.Context, m *Member, own *raft.Status, voter *raft.MemberInfo,
) error {
	if voter.Address == "" {
		return fmt.Errorf("%w in another process", errNoOtherVoter)
	}
	verdict, _ := s.verdicts.LoadOrStore(voter.Address, sync.OnceValue(func() error {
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
	return verdict.(func() error)()
}

var errNoOtherVoter = fmt.Errorf("%w: there is no other voter", raft.ErrFailedPrecondition)

// handOver transfers the leadership to a voter that passes the check, if this member leads.
func (m *Member) handOver(
	ctx context.Context, check func(context.Context, *Member, *raft.Status, *raft.MemberInfo) error,
) error {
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
		if check != nil {
			if err = check(ctx, m, own, peer); err != nil {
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
