package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	raft "example.com/raftactor/actor"
	"example.com/raftactor/internal/observe/raftstatus"
	"example.com/raftactor/internal/resources/tombstone"
	"example.com/raftactor/node"
)

// An erasureCause is why the data of a member is deleted.
type erasureCause int

const (
	groupDeleted erasureCause = iota
	memberLeft
	// dataDiscarded leaves no tombstone, so it looks like the loss of a directory.
	dataDiscarded
)

// An erasure deletes the data of a member, on a goroutine of its own.
type erasure struct {
	cause erasureCause
	// ended is closed when err is set and the member has ended. If the state machine hangs, this
	// happens before the data is deleted. Until ended is closed, process.mu guards err.
	ended chan struct{}
	err   error
}

// stopPatience is how long an erasure waits for the state machine to stop, before it ends the
// member anyway.
const stopPatience = time.Second

// erase starts an erasure, which stops a running or failed member, deletes its data, and closes it.
// If an earlier erasure is in progress or has succeeded, erase returns that erasure.
func (m *Member) erase(cause erasureCause) *erasure {
	m.shared.mu.Lock()
	defer m.shared.mu.Unlock()
	if m.erasure != nil && m.erasure.err == nil {
		return m.erasure
	}
	e := &erasure{cause: cause, ended: make(chan struct{})}
	var release func()
	if m.phase() != phaseGone {
		release, _ = m.resources.Hold()
	}
	m.erasure = e
	if release == nil {
		e.err = m.erasureError(raft.ErrClosed)
		close(e.ended)
		return e
	}
	m.advance(erasureBegun, nil)
	go m.runErasure(e, release, m.shared.registry.BeginErasure(&m.entry)) // Open waits for it
	return e
}

// runErasure stops the member, writes its tombstone, and deletes its data. It ends the member only
// when the group's name is free, so that the program can open a new group at once. But a state
// machine may hang forever, and keep the storage open. Then the tombstone is enough: the data is
// deleted when the state machine returns, or at the next start.
func (m *Member) runErasure(e *erasure, releaseHost, releaseName func()) {
	m.process.Stop(m.pid)
	<-m.halted
	canErase := m.resources.CheckErase() == nil
	var err error
	if last := m.last; canErase && e.cause != dataDiscarded {
		former, _ := m.resources.Repair.Former(m.Name())
		err = m.resources.Bury(m.Name(), tombstone.Tombstone{
			Group:       cmp.Or(last.Group, former.Configuration.Group),
			Incarnation: node.Incarnation(last.Status.Incarnation),
			HasLeft:     e.cause == memberLeft,
		})
	}
	select {
	case <-m.stopped:
	case <-time.After(stopPatience):
		m.endErasure(e, err)
		<-m.stopped
	}
	if err == nil && canErase {
		err = m.resources.Erase(m.Name(), m.id)
	}
	if err != nil && !isClosed(e.ended) { // report it before a new member can take the name
		m.endErasure(e, err)
	}
	releaseName()
	if !isClosed(e.ended) {
		m.awaitInquiries(e)
		m.endErasure(e, err)
	}
	releaseHost()
	if e.err == nil {
		_ = m.resources.Close(context.Background()) // the store has logged its errors
	}
}

// inquiryTime is how long the port stays open after a deletion, so that clients can notice that the
// member has ended, and fetch the tombstone.
const inquiryTime = 250 * time.Millisecond

// awaitInquiries waits for inquiryTime if the last member of a process is deleted. The port closes
// with that member, and clients could then no longer learn of the deletion.
func (m *Member) awaitInquiries(e *erasure) {
	hasPort := m.resources.TransportHooks.Addressed != nil
	if e.cause == groupDeleted && hasPort && len(m.shared.running()) == 0 {
		time.Sleep(inquiryTime)
	}
}

// endErasure ends the member. After an error, the member counts as failed, and the deletion can be
// retried.
func (m *Member) endErasure(e *erasure, err error) {
	if err == nil && e.cause == groupDeleted {
		if t := m.resources.TransportHooks.Network; t != nil {
			t.ForgetFailure(m.Name())
		}
		m.Logger().Info("the group was deleted: this member has stopped, and deletes its data")
	}
	m.shared.mu.Lock()
	defer m.shared.mu.Unlock()
	if err != nil {
		e.err = m.erasureError(err)
		m.advance(erasureFailed, e.err)
	} else {
		m.advance(erased, nil)
	}
}

func (m *Member) erasureError(err error) error {
	return fmt.Errorf("raftactor: deleting the data of %q: %w", m.Name(), err)
}

// closeAfterLeaving closes a member whose removal is committed, and deletes its durable data. If
// ctx ends first, that continues in the background.
func (m *Member) closeAfterLeaving(ctx context.Context) error {
	m.shared.mu.Lock()
	e, isGone := m.erasure, m.phase() == phaseGone
	m.shared.mu.Unlock()
	switch {
	case !m.resources.IsDurable(), isGone && e == nil:
		return m.Close(ctx)
	case !isGone: // if it is gone, this is a repeated call with the same result
		e = m.erase(memberLeft)
	}
	return m.closeAfter(ctx, e, "Leave")
}

// Discard closes this member and deletes its data, without notifying the group.
func (m *Member) Discard(ctx context.Context) error {
	if err := m.resources.CheckErase(); err != nil {
		return m.erasureError(err)
	}
	return m.closeAfter(ctx, m.erase(dataDiscarded), "Discard")
}

// closeAfter waits for the erasure e, and then closes the member. method names the caller's method,
// for the advice in an error.
func (m *Member) closeAfter(ctx context.Context, e *erasure, method string) error {
	closed := make(chan error, 1)
	go func() {
		<-e.ended
		err := e.err
		if err != nil {
			err = fmt.Errorf("%w; remove the cause, open the group again, and call %s", err, method)
		}
		closed <- errors.Join(err, m.Close(context.Background()))
	}()
	select {
	case err := <-closed:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// hasLeftBefore reports whether the last member of this name in the store has left its group.
func (m *Member) hasLeftBefore() bool {
	_, hasLeft := m.tombstones.Left()
	return hasLeft
}

// isDeleted is [tombstone.List.IsDeleted] for a group id in the form of Status.GroupId.
func isDeleted(list tombstone.List, groupID, incarnation uint64) bool {
	hasID := func(t tombstone.Tombstone) bool {
		return raftstatus.PublicGroupID(t.Group) == groupID
	}
	if k := slices.IndexFunc(list, hasID); k >= 0 {
		return list.IsDeleted(list[k].Group, 0)
	}
	return groupID == 0 && list.IsDeleted(0, node.Incarnation(incarnation))
}
