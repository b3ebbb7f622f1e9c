package group

import (
	"context"
	"time"

	raft "example.com/raftactor/actor"
)

const (
	// votersMax is the number of voters from which on a new member stays a learner. More voters
	// would make commits slower, and the group hardly safer.
	votersMax = 5
	// settlePauseMin and settlePauseMax are the pauses between attempts of a member to settle.
	settlePauseMin, settlePauseMax = 50 * time.Millisecond, time.Second
)

// settle makes this member a voter, unless it is to be a learner or there are enough. If the group
// still expects the storage that this member has lost, it puts the new one in its place.
func (m *Member) settle(isLearner bool) {
	if !m.isSettling.CompareAndSwap(false, true) {
		return
	}
	defer m.isSettling.Store(false)
	pause := settlePauseMin
	for !m.trySettle(m.running, isLearner) && sleep(m.running, pause) == nil {
		pause = min(2*pause, settlePauseMax)
	}
}

// trySettle reports whether there is nothing left to do.
func (m *Member) trySettle(ctx context.Context, isLearner bool) bool {
	own, err := m.Status(ctx)
	if err != nil {
		return false
	}
	group, err := m.LeaderStatus(ctx)
	if err != nil {
		return false
	}
	voters := 0
	var known *raft.MemberInfo
	for _, peer := range group.Members {
		if peer.Voter {
			voters++
		}
		if peer.Id == own.Id {
			known = peer
		}
	}
	if known == nil {
		return true // the group has removed this member
	}
	hasLostStorage := known.Incarnation != 0 && known.Incarnation != own.Incarnation
	hasMoved := known.Address != own.Address
	leader := raft.NewClient(m.system, m.peer(group, group.Id))
	defer leader.Close()
	ctx, cancel := context.WithTimeout(ctx, settlePauseMax) // the leader may have changed
	defer cancel()
	switch {
	case hasLostStorage && hasMoved:
		return true // two processes may have the same ID
	case hasLostStorage: // only one process listens at an address, so the earlier one has ended
		_ = leader.ReplaceMember(ctx, m.id, own.Address, own.Incarnation)
		return false
	case hasMoved:
		_ = leader.AddIncarnation(ctx, m.id, own.Address, own.Incarnation)
		return false
	case known.Voter || isLearner || voters >= votersMax:
		return true
	}
	_ = leader.PromoteUpTo(ctx, m.id, votersMax) // fails until this member has caught up
	return false
}

// sleep waits for a duration, or returns the context's error.
func sleep(ctx context.Context, d time.Duration) error {
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// settleOnEvents settles again whenever the group does not accept this member's storage.
func (m *Member) settleOnEvents(isLearner bool) {
	events := m.system.EventStream.Subscribe(func(event any) {
		switch e := event.(type) {
		case *raft.IncarnationRejected:
			if e.Group == m.name && e.Member == m.id {
				m.rejectedBy.Store(&e.Address)
				go m.settle(isLearner)
			}
		case *raft.StorageOutdated:
			if e.Group == m.name && e.Member == m.id {
				go m.settle(isLearner)
			}
		}
	})
	context.AfterFunc(m.running, func() { m.system.EventStream.Unsubscribe(events) })
}
