package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/observe/raftstatus"
)

// Delete deletes the group, and closes this member, which may have failed. It returns nil only if
// the member has ended with [group.ErrDeleted].
func (m *Member) Delete(ctx context.Context) error {
	err, isPartial := cmp.Or(m.Err(), raft.ErrClosed), false
	advise := func(err error) error { return err }
	if m.phase() != phaseGone {
		// Keep the connections open after the member ends.
		if release, ok := m.resources.Hold(); ok {
			d := m.StartDeletion(ctx, false, m.isBeingDeleted, release)
			err, isPartial, advise = d.Wait(ctx), d.IsPartial(), d.Advise
		}
	}
	if isPartial {
		m.doubtsDeletion.Store(true)
	}
	// Another process may be deleting the group at the same time.
	isByAnother := err != nil
	if isByAnother && (isPartial || !m.isBeingDeleted()) {
		return m.DeletionError(advise(err))
	}
	e := m.erase(groupDeleted)
	select {
	case <-e.ended:
	case <-ctx.Done():
	}
	switch {
	case errors.Is(m.Err(), group.ErrDeleted):
	case ctx.Err() != nil:
		return m.DeletionError(advise(fmt.Errorf("this member is still being deleted; if that "+
			"lasts, check its disk: %w: %w", raft.ErrUnknown, ctx.Err())))
	default:
		return m.DeletionError(cmp.Or(e.err, raft.ErrClosed))
	}
	if last := m.last; isByAnother && m.mayBePartlyDeleted() {
		if err := m.ConfirmDeletion(ctx, last.Status, last.Status.Members); err != nil {
			return m.DeletionError(err)
		}
	}
	if !isClosed(m.stopped) { // the state machine hangs; runErasure will close the resources
		return nil
	}
	return m.resources.CloseAfterDeletion(ctx)
}

// mayBePartlyDeleted reports whether the group of a deleted member may have had no leader during
// its deletion. In that case, no members were removed, so a single tombstone does not prove that
// the group is deleted.
func (m *Member) mayBePartlyDeleted() bool {
	last := m.last
	isRemoved := raftstatus.Has(last.Status, raft.Problem_REMOVED) ||
		raftstatus.Member(last.Status, last.Status.Id) == nil
	return last.Failure != nil || m.doubtsDeletion.Load() ||
		last.Status.Leader == 0 && !isRemoved
}

// endAsDeleted ends the member with [group.ErrDeleted], deletes its data, and closes it. It calls
// report while the resources are still open.
func (m *Member) endAsDeleted(report func(error)) {
	release, ok := m.resources.Hold()
	if !ok {
		report(raft.ErrClosed)
		return
	}
	defer release()
	e := m.erase(groupDeleted)
	<-e.ended
	report(e.err)
}

// isBeingDeleted reports whether the member has ended with [group.ErrDeleted], or is about to.
func (m *Member) isBeingDeleted() bool {
	m.shared.mu.Lock()
	defer m.shared.mu.Unlock()
	return m.erasure != nil && m.erasure.err == nil && m.erasure.cause == groupDeleted
}
