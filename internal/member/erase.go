package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/group"
	"example.com/raftactor/internal/keeper"
	"example.com/raftactor/internal/persystem"
	"example.com/raftactor/internal/tombstone"
	"example.com/raftactor/node"
)

// Delete deletes the group, and closes this member. It returns the members that still have their
// data.
func (m *Member) Delete(ctx context.Context, force bool) (missed []*raft.MemberInfo, err error) {
	release, ok := m.host.Hold() // the connections outlive the member
	if err = cmp.Or(m.Err(), raft.ErrClosed); ok {
		missed, err = m.DeleteWithOwn(ctx, force, m.hasEndedAsDeleted)
		release()
	}
	if m.hasEndedAsDeleted() { // maybe by another process, at the same time
		err = nil
	} else if err == nil {
		err = m.Err() // this member could not delete its data
	}
	if err != nil {
		return nil, m.DeletionError(err)
	}
	return missed, m.Close(ctx)
}

// endAsDeleted ends the member with [group.ErrDeleted], deletes its data, and closes it. It calls
// report while the host is still open.
func (m *Member) endAsDeleted(report func(error)) {
	release, ok := m.host.Hold()
	if !ok {
		report(raft.ErrClosed)
		return
	}
	err := m.erase(false, group.ErrDeleted)
	if err == nil {
		m.Logger().Warn("the group was deleted: this member has stopped, and has deleted its data")
	}
	report(err)
	release()
	_ = m.host.Close(context.Background()) // the store has logged its errors
}

// closeAfterLeaving closes a member whose removal is committed, and deletes its durable data. If
// ctx ends first, that continues in the background.
func (m *Member) closeAfterLeaving(ctx context.Context) error {
	if !m.host.IsDurable() {
		return m.Close(ctx)
	}
	release, ok := m.host.Hold()
	if !ok {
		return m.Close(ctx) // again
	}
	closed := make(chan error, 1)
	go func() {
		err := m.erase(true, nil)
		release()
		closed <- errors.Join(err, m.Close(context.Background()))
	}()
	select {
	case err := <-closed:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// erase stops the member, and deletes its data. Only then does the member end, with this cause, so
// that the program can open a new group at once. The caller holds the host.
func (m *Member) erase(hasLeft bool, cause error) error {
	m.erasing.Lock()
	defer m.erasing.Unlock()
	if m.isErasing.Load() {
		return m.eraseErr
	}
	listed := &persystem.Member{Group: m.Name(), ID: uint64(m.id)}
	m.shared.groups.Add(listed) // Open rejects the name meanwhile
	if m.Running().Err() != nil {
		m.shared.groups.Remove(listed)
		return fmt.Errorf("raftactor: deleting the data of %q: %w", m.Name(), raft.ErrClosed)
	}
	m.isErasing.Store(true)
	m.process.Stop(m.pid)
	<-m.stopped
	if err := m.host.Erase(m.Name(), m.id, hasLeft); err != nil {
		m.eraseErr = fmt.Errorf("raftactor: deleting the data of %q: %w", m.Name(), err)
		cause = m.eraseErr
	}
	m.shared.groups.Remove(listed)
	m.End(cause)
	return m.eraseErr
}

// hasEndedAsDeleted reports whether Err is [group.ErrDeleted]. It waits while the data is deleted.
func (m *Member) hasEndedAsDeleted() bool {
	m.erasing.Lock()
	defer m.erasing.Unlock()
	return errors.Is(m.Err(), group.ErrDeleted)
}

// hasLeftBefore reports whether the last member of this name in the store has left its group.
func (m *Member) hasLeftBefore() bool {
	_, hasLeft := m.tombstones.Left()
	return hasLeft
}

// isDeleted is [tombstone.List.IsDeleted] for the id of a group as a status has it.
func isDeleted(list tombstone.List, groupID, incarnation uint64) bool {
	hasID := func(t tombstone.Tombstone) bool { return keeper.PublicGroupID(t.Group) == groupID }
	if k := slices.IndexFunc(list, hasID); k >= 0 {
		return list.IsDeleted(list[k].Group, 0)
	}
	return groupID == 0 && list.IsDeleted(0, node.Incarnation(incarnation))
}
