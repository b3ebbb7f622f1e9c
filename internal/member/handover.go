package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/parallel"
	"example.com/raftactor/internal/raftstatus"
)

var errNoOtherVoter = fmt.Errorf("%w: there is no other voter", raft.ErrFailedPrecondition)

// An occasion is the reason for a handover. Each one asks more of the successor than the last.
type occasion int

const (
	// onStepDown: any voter that may lead will do.
	onStepDown occasion = iota
	// onDrain: the voter must be in another process that is not drained.
	onDrain
	// whileDrained: the voter must also be fit. Nobody waits for this handover, and it is repeated
	// without end. An unfit voter would lose the election, or hand the leadership back, each time.
	whileDrained
)

// StepDown transfers the leadership to another voter, if this member leads. Neither the balancer
// nor the member's priority takes it back.
func (m *Member) StepDown(ctx context.Context) error {
	m.hasSteppedDown.Store(true)
	m.updateFitness()
	err := m.handOver(ctx, &peers{}, onStepDown)
	if errors.Is(err, errNoOtherVoter) {
		return fmt.Errorf("raftactor: stepping down: %w", err)
	}
	return err
}

// handOverAll hands over the leaderships of members, and returns the errors of those that have not
// gone to another member, also in an earlier call.
func handOverAll(ctx context.Context, members []*Member, why occasion) (failures []error) {
	var mu sync.Mutex // guards failures
	var known peers
	parallel.Each(len(members), transfersMax, func(k int) {
		m := members[k]
		if err := m.handOver(ctx, &known, why); err != nil {
			m.failedHandover.Store(&err)
		}
		if failure := m.failedHandover.Load(); failure != nil && m.lacksSuccessor() {
			mu.Lock()
			defer mu.Unlock()
			failures = append(failures, fmt.Errorf("group %q: %w", m.Name(), *failure))
		} else {
			m.failedHandover.CompareAndSwap(failure, nil)
		}
	})
	return failures
}

// lacksSuccessor reports whether the member runs, and knows of no other leader. A transfer that
// fails may depose it all the same. Then it may well win the next election.
func (m *Member) lacksSuccessor() bool {
	own := m.ownStatus()
	return m.Running().Err() == nil && own != nil && (own.Leader == 0 || own.Leader == own.Id)
}

// handOver transfers the leadership to another voter, if this member leads.
func (m *Member) handOver(ctx context.Context, known *peers, why occasion) error {
	own := m.ownStatus() // which needs no time, so that an ended ctx fails for leaders only
	if own == nil {
		_, err := m.Status(ctx)
		return err
	}
	if own.Role != raft.Status_LEADER {
		return nil
	}
	successors, err := m.successors(ctx, known, own, why)
	for _, id := range successors {
		err = m.Client().TransferLeadershipFor(ctx, id, raft.TransferLeadership_YIELD)
		if err == nil {
			return nil
		}
	}
	return err
}

// successors returns the voters that may take the leadership, in the order in which to try them.
// The error is the reason why there may be none.
func (m *Member) successors(
	ctx context.Context, known *peers, own *raft.Status, why occasion,
) (ids []raft.ID, err error) {
	err = errNoOtherVoter
	isDrain := why != onStepDown
	for _, info := range bestFirst(own.Members) {
		voter := raft.Member{ID: raft.ID(info.Id), Address: info.Address}
		if !info.Voter || voter.ID == m.id {
			continue
		}
		if info.Priority == raft.NeverLeads {
			if err == errNoOtherVoter { //nolint:errorlint // any other reason says more
				err = fmt.Errorf("%w that may lead", errNoOtherVoter)
			}
			continue
		}
		var status *raft.Status
		var failure error
		if voter.Address != "" {
			status, failure = known.status(ctx, m, voter)
		}
		switch {
		case isFirstRelease(status):
			ids = slices.Insert(ids, 0, voter.ID)
		case isDrain && voter.Address == "":
			err = fmt.Errorf("%w in another process", errNoOtherVoter)
		case isDrain && errors.Is(failure, raft.ErrUnreachable):
			err = failure
		case isDrain && status != nil && raftstatus.Has(status, raft.Problem_DRAINED):
			err = fmt.Errorf("%s is drained, too", voter.Address)
		case why == whileDrained && info.Unfit:
			err = fmt.Errorf("%s is unfit to lead", voter.Address)
		default: // the transfer shows any other failure
			ids = append(ids, voter.ID)
		}
	}
	return ids, err
}

// bestFirst returns the fit members by priority, and then the unfit ones. Equals are in a random
// order, so that the groups of a process do not all move to the same other one.
func bestFirst(members []*raft.MemberInfo) []*raft.MemberInfo {
	members = slices.Clone(members)
	rand.Shuffle(len(members), func(i, k int) { members[i], members[k] = members[k], members[i] })
	slices.SortStableFunc(members, func(a, b *raft.MemberInfo) int {
		switch {
		case a.Unfit == b.Unfit:
			return cmp.Compare(b.Priority, a.Priority)
		case a.Unfit:
			return 1
		}
		return -1
	})
	return members
}
